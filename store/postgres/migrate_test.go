package postgres

import (
	"database/sql"
	"io/fs"
	"testing"

	"github.com/pressly/goose/v3"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/store"
)

func TestFirstSchemaIsMigrated(t *testing.T) {
	ctx, address := t.Context(), pgtest.URL(t)
	p := must(goose.NewProvider(goose.DialectPostgres, must(sql.Open("pgx", address)), must(fs.Sub(migrations, "migrations")), goose.WithTableName("kith_version")))
	must(p.UpTo(ctx, 1))
	require.NoError(t, p.Close())
	pgtest.Exec(t, address, `INSERT INTO "user" (public, created) VALUES ('ann', 1)`)

	db := open(t, address, Options{})
	ann := must(db.User(ctx, "ann")).ID
	require.NoError(t, db.AddAppKey(ctx, ann, "pixel", store.Secret{1}, now))
	require.NoError(t, db.RevokeKey(ctx, ann, "pixel"))
	require.EqualValues(t, 1, must(db.RevocationCount(ctx)))
}

// Earlier releases read the version table with goose.
func TestGooseAcceptsTheVersionTable(t *testing.T) {
	address := pgtest.URL(t)
	open(t, address, Options{})
	p := must(goose.NewProvider(goose.DialectPostgres, must(sql.Open("pgx", address)), must(fs.Sub(migrations, "migrations")), goose.WithTableName("kith_version")))
	defer func() { _ = p.Close() }()
	have, newest, err := p.GetVersions(t.Context())
	require.NoError(t, err)
	require.Equal(t, newest, have)
	require.Empty(t, must(p.Up(t.Context())))
}
