package redisbridge

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// shardTarget is what the setting of one shard says.
type shardTarget struct {
	name    string
	servers []target // the primary, and perhaps a standby
}

// parseShards reads the settings of all shards: each a URL, or two with | between
// them, the second of a standby; then perhaps # and a name. Errors repeat
// nothing of what was given, since it may hold passwords.
func parseShards(texts []string) ([]shardTarget, error) {
	if len(texts) == 0 {
		return nil, errors.New("the location cache has no server; give at least one URL")
	}
	shards := make([]shardTarget, len(texts))
	taken := map[string]int{}
	for i, text := range texts {
		s, err := parseShard(text)
		if err != nil {
			return nil, fmt.Errorf("cache server %d: %w", i+1, err)
		}
		if before, ok := taken[s.name]; ok {
			return nil, fmt.Errorf("cache servers %d and %d have the same name, %q; append #NAME to one URL to rename it", before+1, i+1, s.name)
		}
		taken[s.name], shards[i] = i, s
	}
	return shards, nil
}

func parseShard(text string) (shardTarget, error) {
	text, name, named := strings.Cut(text, "#")
	parts := strings.Split(text, "|")
	if len(parts) > 2 {
		return shardTarget{}, errors.New("it has more than one standby; write PRIMARY|STANDBY")
	}
	var s shardTarget
	for _, part := range parts {
		t, err := parseURL(part)
		if err != nil {
			return shardTarget{}, err
		}
		s.servers = append(s.servers, t)
	}
	s.name = s.servers[0].shardName()
	if !named && !legalName(s.name, maxOwnName) {
		return shardTarget{}, errOwnName
	}
	if len(parts) == 2 && s.servers[1].shardName() == s.name {
		return shardTarget{}, errors.New("its standby is the same server")
	}
	if named {
		if !legalName(name, maxName) || strings.ContainsAny(name, "#|@") {
			return shardTarget{}, errName
		}
		s.name = name
	}
	return s, nil
}

// A shard's name stands in logs and is a label of metrics. maxName is the most
// characters of a name that is given, maxOwnName of one that is taken from the URL: the
// longest name of a host has 253.
const (
	maxName    = 64
	maxOwnName = 280
)

var (
	errName = fmt.Errorf("the name after # must have 1 to %d printable characters, without #, | or @; "+
		"write a # in a password as %%23", maxName)
	errOwnName = fmt.Errorf("its default name (host or master, port and database) has more than %d characters "+
		"or unprintable ones; append #NAME to the URL to name it", maxOwnName)
)

func legalName(name string, most int) bool {
	return name != "" && utf8.ValidString(name) && utf8.RuneCountInString(name) <= most &&
		!strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) })
}

// shardName is a shard's name unless it is given one: host:port/db, or with
// sentinels master/db.
func (t *target) shardName() string {
	host := t.addresses[0]
	if t.master != "" {
		host = t.master
	}
	return host + "/" + strconv.Itoa(t.db)
}
