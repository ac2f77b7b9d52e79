package config

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/knadh/koanf/parsers/yaml"
	"github.com/knadh/koanf/providers/confmap"
	"github.com/knadh/koanf/providers/env/v2"
	"github.com/knadh/koanf/v2"
	yamlv3 "go.yaml.in/yaml/v3"
)

// Sources is where settings come from, besides the defaults.
type Sources struct {
	File  string            // path of a YAML file; "" = none
	Env   []string          // NAME=value, as os.Environ gives; an empty value counts as not set
	Flags map[string]string // key to value, as given on the command line
	Warn  func(string)      // receives warnings about values that are probably not meant; may be nil
}

// Origin says where the value of each key came from: "default", "file PATH",
// "env NAME" or "flag --KEY".
type Origin map[string]string

const maxFile = 1 << 20 // bytes of a configuration file

// Load reads all sources. It returns Faults if any value could not be taken;
// the Config then holds the rest. It does not Validate. Variables that resemble
// no key are left out: UnknownVariables names them.
func Load(src Sources) (Config, Origin, error) {
	l := loading{config: Default(), origin: Origin{}, onWarning: src.Warn}
	for _, e := range schema {
		l.origin[e.key] = "default"
	}
	if src.File != "" {
		l.file(src.File)
	}
	l.env(src.Env)
	l.flags(src.Flags)
	l.keepOldData(src)
	return l.config, l.origin, l.faults.Err()
}

type loading struct {
	config Config
	origin Origin
	faults Faults

	onWarning   func(string)
	writtenData string // node.data before it was trimmed and resolved; "" = the default
}

func (l *loading) warn(format string, args ...any) {
	if l.onWarning != nil {
		l.onWarning(fmt.Sprintf(format, args...))
	}
}

func (l *loading) file(path string) {
	from := "file " + path
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		l.whole(from, "no such file", "check the path, or start from configs/kith.example.yaml")
		return
	case err == nil && info.Size() > maxFile:
		l.whole(from, "is larger than 1 MiB", "specify a configuration file")
		return
	}
	text, err := readSome(path)
	if err != nil {
		l.whole(from, "cannot be read ("+err.Error()+")", "check the path and its permissions")
		return
	}
	l.text(from, text)
	n := &l.config.Node
	for key, value := range map[string]*string{"node.data": &n.Data, "node.https.cert_file": &n.HTTPS.CertFile, "node.https.key_file": &n.HTTPS.KeyFile, "ui.map_file": &l.config.UI.MapFile} {
		if l.origin[key] == from && strings.TrimSpace(*value) != "" && !filepath.IsAbs(*value) {
			*value = filepath.Join(filepath.Dir(path), *value)
		}
	}
}

// text takes the YAML of a file.
func (l *loading) text(from string, text []byte) {
	if documents(text) > 1 {
		l.whole(from, "contains a second YAML document after a --- line", "put all sections into one document")
		return
	}
	tree, err := yaml.Parser().Unmarshal(text)
	if err != nil {
		l.whole(from, "is not a valid YAML mapping: "+lineOf(err), syntaxAdvice(text, err))
		return
	}
	for key := range tree {
		if strings.Contains(key, ".") { // koanf would read it as a key of a section
			section, rest, _ := strings.Cut(key, ".")
			l.faults = append(l.faults, Fault{Key: key, From: from, Wrong: "unknown key", Do: fmt.Sprintf("write %q below %q, indented", rest, section)})
			delete(tree, key)
		}
	}
	k := koanf.New(".")
	if err := k.Load(confmap.Provider(tree, ""), nil); err != nil {
		l.whole(from, "cannot be read: "+err.Error(), "compare with configs/kith.example.yaml")
		return
	}
	l.layer(k, func(string) string { return from })
}

// syntaxTraps are the usual causes of invalid YAML that are hard to see in an editor.
var syntaxTraps = []struct {
	pattern *regexp.Regexp
	advice  string
}{
	{regexp.MustCompile(`^ *\t\s*[^\s#]`), "is indented with a tab; use spaces"},
	{regexp.MustCompile(`^[^#"']*\x{a0}`), "has a no-break space; use an ordinary space"},
	{regexp.MustCompile("^```"), "is a Markdown code fence; remove it"},
	{regexp.MustCompile(`^\s*\w+(:\S|\s*=)`), "needs a colon and a space after the key"},
	{regexp.MustCompile(`^[^#]*"[A-Za-z]:\\[^\\]`), "has backslashes in double quotes; use single quotes"},
}

func syntaxAdvice(text []byte, err error) string {
	if strings.Contains(err.Error(), "already defined") {
		return "a key or section appears twice; merge the two"
	}
	for i, line := range strings.Split(string(text), "\n") {
		if !utf8.ValidString(line) || strings.Contains(line, "\x00") {
			return fmt.Sprintf("the file is not UTF-8 in line %d; save it as UTF-8", i+1)
		}
		for _, trap := range syntaxTraps {
			if trap.pattern.MatchString(line) {
				return fmt.Sprintf("line %d %s", i+1, trap.advice)
			}
		}
	}
	return "compare with configs/kith.example.yaml"
}

// documents returns the number of the last document of a YAML text that has something in
// it, or is faulty.
func documents(text []byte) (n int) {
	in := yamlv3.NewDecoder(bytes.NewReader(text))
	for i := 1; ; i++ {
		var document any
		err := in.Decode(&document)
		switch {
		case errors.Is(err, io.EOF):
			return n
		case err != nil:
			return i
		case document != nil:
			n = i
		}
	}
}

// lineOf keeps of a YAML error where the fault is, and not the text around it,
// which may be a secret.
func lineOf(err error) string {
	msg := err.Error()
	at := strings.Index(msg, "line ")
	if at < 0 {
		return "bad syntax"
	}
	rest := msg[at:]
	if end := strings.IndexAny(rest, ":\n"); end > 0 {
		rest = rest[:end]
	}
	return "bad syntax at " + rest
}

func (l *loading) env(environ []string) {
	l.faults = append(l.faults, misspeltVariables(environ)...)
	environ = append(l.filesOf(environ), environ...)
	k := koanf.New(".")
	err := k.Load(env.Provider(".", env.Opt{
		Prefix:      EnvPrefix,
		EnvironFunc: func() []string { return environ },
		TransformFunc: func(name, value string) (string, any) {
			if strings.TrimSuffix(value, "\r") == "" {
				return "", nil
			}
			return keyOfEnv(name), value // "" is left out
		},
	}), nil)
	if err != nil {
		l.whole("environment", "cannot be read: "+err.Error(), "check the KITH_ variables")
		return
	}
	l.layer(k, func(key string) string { return "env " + EnvName(key) })
}

// filesOf returns the variables whose values stand in files: of NAME_FILE=PATH, NAME.
func (l *loading) filesOf(environ []string) (named []string) {
	for _, variable := range environ {
		name, path, _ := strings.Cut(variable, "=")
		path = strings.TrimSpace(path)
		of, isFile := strings.CutSuffix(name, fileSuffix)
		if !isFile || path == "" || keyOfEnv(of) == "" {
			continue
		}
		text, err := readSome(path)
		switch {
		case err != nil:
			l.faults = append(l.faults, Fault{
				From: "env " + name, Wrong: "names a file that cannot be read (" + err.Error() + ")", Do: "check the path and its permissions", lost: keyOfEnv(of),
			})
		case slices.ContainsFunc(environ, func(v string) bool { return strings.HasPrefix(v, of+"=") && v != of+"=" }):
			l.faults = append(l.faults, Fault{From: "env " + name, Wrong: "is set and " + of + " too", Do: "remove one of them"})
		case len(bytes.TrimRight(text, "\r\n")) == 0:
			l.warn("%s names an empty file, and is ignored", name)
		default:
			named = append(named, of+"="+strings.TrimRight(string(text), "\r\n"))
		}
	}
	return named
}

// readSome reads a file of at most maxFile bytes. Its errors do not repeat the path.
func readSome(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, errors.Unwrap(err)
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxFile+1))
	switch {
	case err != nil:
		return nil, errors.Unwrap(err)
	case len(text) > maxFile:
		return nil, errors.New("the file is larger than 1 MiB")
	}
	return text, nil
}

func (l *loading) flags(flags map[string]string) {
	k := koanf.New(".")
	values := make(map[string]any, len(flags))
	for key, value := range flags {
		values[key] = value
	}
	if err := k.Load(confmap.Provider(values, "."), nil); err != nil {
		l.whole("flags", "cannot be read: "+err.Error(), "see kith serve --help")
		return
	}
	l.layer(k, func(key string) string { return "flag --" + key })
}

// layer puts what one source says over what is there.
func (l *loading) layer(k *koanf.Koanf, from func(key string) string) {
	all := k.All()
	for _, key := range slices.Sorted(maps.Keys(all)) {
		raw := all[key]
		e, known := lookup(key)
		switch {
		case known:
			if fault := l.take(e, raw, from(key)); fault != nil {
				fault.From = from(key)
				l.faults = append(l.faults, *fault)
				continue
			}
			l.origin[key] = from(key)
			if key == "node.data" {
				l.writtenData, _ = raw.(string)
			}
		case sections[key]:
			if m, isMap := raw.(map[string]any); raw != nil && (!isMap || len(m) > 0) {
				l.faults = append(l.faults, Fault{Key: key, From: from(key), Wrong: "is " + describe(raw) + ", not a section", Do: "put its keys below it, indented", lost: key + "."})
			}
		default:
			l.unknown(key, from(key), nearest(key, keyNames()))
		}
	}
}

// whole records that a source was not read at all.
func (l *loading) whole(from, wrong, do string) {
	l.faults = append(l.faults, Fault{From: from, Wrong: wrong, Do: do, lost: allKeys})
}

func (l *loading) unknown(key, from, near string) {
	do := "remove it; kith config print lists all keys"
	if near != "" {
		do = fmt.Sprintf("did you mean %s? If not, remove it; kith config print lists all keys", near)
	}
	if strings.Contains(key, "\u00a0") {
		do = "it contains a no-break space; retype the line"
	}
	// The key is misspelt, or its last part is in the wrong section or abbreviated.
	lost := cmp.Or(near, key[strings.LastIndex(key, ".")+1:])
	l.faults = append(l.faults, Fault{Key: key, From: from, Wrong: "unknown key", Do: do, lost: lost})
}

func keyNames() []string {
	names := make([]string, len(schema))
	for i, e := range schema {
		names[i] = e.key
	}
	return names
}
