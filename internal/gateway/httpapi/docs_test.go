package httpapi

import (
	"net/url"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDocsIndexLinksToBothDescriptions(t *testing.T) {
	b := newBench(t, nil)
	for _, index := range []string{"/docs", "/docs/"} {
		links := regexp.MustCompile(`<a href="(\./[^"]+)"`).FindAllStringSubmatch(b.call("", "GET", index, "").Body.String(), -1)
		require.Len(t, links, 2)
		for i, want := range []string{`"openapi"`, "asyncapi: "} {
			target := (&url.URL{Path: index}).ResolveReference(&url.URL{Path: links[i][1]})
			require.Contains(t, b.call("", "GET", target.Path, "").Body.String(), want)
		}
	}
}
