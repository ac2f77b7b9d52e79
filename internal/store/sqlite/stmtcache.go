package sqlite

import (
	"context"
	"database/sql/driver"
	"errors"
)

// maxCachedStatements bounds the cache of one connection. Further queries are parsed on
// every use.
const maxCachedStatements = 128

// cachingConnector opens connections that keep their prepared statements. Parsing a
// query costs several times as much as a lookup by key.
type cachingConnector struct {
	driver driver.Driver
	dsn    string
}

func (c cachingConnector) Driver() driver.Driver { return c.driver }

func (c cachingConnector) Connect(context.Context) (driver.Conn, error) {
	conn, err := c.driver.Open(c.dsn)
	if err != nil {
		return nil, err
	}
	return &cachingConn{driverConn: conn.(driverConn), stmts: map[string]*cachedStmt{}}, nil
}

type driverConn interface {
	driver.Conn
	driver.ConnBeginTx
	driver.ConnPrepareContext
	driver.ExecerContext
	driver.QueryerContext
	driver.SessionResetter
	driver.Validator
}

// cachingConn needs no lock: database/sql serializes the calls on a connection and its rows.
type cachingConn struct {
	driverConn
	stmts map[string]*cachedStmt
}

type cachedStmt struct {
	driver.Stmt
	busy bool // its rows are open
}

func (c *cachingConn) QueryContext(ctx context.Context, query string, args []driver.NamedValue) (driver.Rows, error) {
	s := c.stmts[query]
	if s == nil && len(c.stmts) < maxCachedStatements {
		stmt, err := c.PrepareContext(ctx, query)
		if err != nil {
			return nil, err
		}
		s = &cachedStmt{Stmt: stmt}
		c.stmts[query] = s
	}
	if s == nil || s.busy {
		return c.driverConn.QueryContext(ctx, query, args)
	}
	rows, err := s.Stmt.(driver.StmtQueryContext).QueryContext(ctx, args)
	if err != nil {
		return nil, err
	}
	s.busy = true
	return cachedRows{rows, s}, nil
}

func (c *cachingConn) Close() (err error) {
	for _, s := range c.stmts {
		err = errors.Join(err, s.Close())
	}
	return errors.Join(err, c.driverConn.Close())
}

type cachedRows struct {
	driver.Rows
	stmt *cachedStmt
}

func (r cachedRows) Close() error {
	r.stmt.busy = false
	return r.Rows.Close()
}
