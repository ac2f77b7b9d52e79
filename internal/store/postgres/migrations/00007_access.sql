-- +goose Up

-- See presence.Access. Nodes that predate these columns neither read nor change them.
ALTER TABLE "user"
    ADD COLUMN suspended  bigint NOT NULL DEFAULT 0,
    ADD COLUMN not_before bigint NOT NULL DEFAULT 0,
    ADD COLUMN lockouts   bigint NOT NULL DEFAULT 0;

-- See store.Administration.SimilarUsers.
CREATE INDEX user_lower ON "user" (lower(public));
