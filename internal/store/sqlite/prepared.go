package sqlite

import (
	"context"
	"database/sql"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
)

// maxWriterStatements bounds the statements that the writer keeps between transactions.
const maxWriterStatements = 512

// statements are prepared on the writer's connection. Parsing one, with the triggers of its
// table, costs more than running it. The writer lock guards the map.
type statements map[string]*sql.Stmt

// trim closes all statements if there are more than limit. Call it between transactions.
func (all statements) trim(limit int) {
	if len(all) <= limit {
		return
	}
	for _, s := range all {
		_ = s.Close()
	}
	clear(all)
}

// prepared is a transaction that uses the statements of its connection.
type prepared struct {
	tx         *sql.Tx
	conn       *sql.Conn // of tx
	stmts      statements
	background bool // yield the processor now and then
	count      int
}

func (p *prepared) stmt(ctx context.Context, query string) (*sql.Stmt, error) {
	if p.background && p.count%10 == 0 {
		yield()
	}
	p.count++
	if s := p.stmts[query]; s != nil {
		return s, nil
	}
	s, err := p.conn.PrepareContext(ctx, query)
	if err == nil {
		p.stmts[query] = s
	}
	return s, err
}

func (p *prepared) ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error) {
	s, err := p.stmt(ctx, query)
	if err != nil {
		return nil, err
	}
	return s.ExecContext(ctx, clean(args)...)
}

func (p *prepared) QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error) {
	s, err := p.stmt(ctx, query)
	if err != nil {
		return nil, err
	}
	return s.QueryContext(ctx, clean(args)...)
}

func (p *prepared) QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row {
	s, err := p.stmt(ctx, query)
	if err != nil {
		return p.tx.QueryRowContext(ctx, query, args...) // it meets the same error, and a Row can carry it
	}
	return s.QueryRowContext(ctx, clean(args)...)
}

// clean makes SQLite store the same text as PostgreSQL.
func clean(args []any) []any {
	for i, arg := range args {
		if s, ok := arg.(string); ok {
			args[i] = sqlstore.CleanText(s)
		}
	}
	return args
}
