-- +goose Up
-- Oldest release: 0.6

SELECT 1;
