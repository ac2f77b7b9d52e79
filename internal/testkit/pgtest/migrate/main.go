// Migrate creates the tables of the store and the history that KITH_STORE_URL and KITH_HISTORY_URL name.
// Package pgtest runs it for its template. It compiles much faster than kith migrate.
package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/kith-nearby/kith/internal/store/postgres"
)

func main() {
	o := postgres.Options{Timeout: time.Minute, History: postgres.HistoryOptions{URL: os.Getenv("KITH_HISTORY_URL")}}
	db, err := postgres.Open(context.Background(), os.Getenv("KITH_STORE_URL"), o)
	if err == nil {
		err = db.Close()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
