package archive

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

// findCredentials tries the environment, the shared files, and then the role of the pod, task
// or instance, which it requests with client.
func findCredentials(getenv func(string) string, client *http.Client) *credentials.Credentials {
	if id := getenv("AWS_ACCESS_KEY_ID"); id != "" {
		key := credentials.Value{AccessKeyID: id, SecretAccessKey: getenv("AWS_SECRET_ACCESS_KEY"), SessionToken: getenv("AWS_SESSION_TOKEN"), SignerType: credentials.SignatureV4}
		return credentials.New(&chain{sources: []source{{&credentials.Static{Value: key}, "AWS_ACCESS_KEY_ID is set", "AWS_SECRET_ACCESS_KEY is not"}}})
	}
	sources := []source{{
		&credentials.FileAWSCredentials{}, fmt.Sprintf("AWS_ACCESS_KEY_ID is not set; profile %q", cmp.Or(getenv("AWS_PROFILE"), "default")),
		"it has no access key, SSO or credential_process, and Kith does not assume a profile's role_arn",
	}}
	otherRole := getenv("AWS_WEB_IDENTITY_TOKEN_FILE") + getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") + getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI")
	if otherRole != "" || !strings.EqualFold(getenv("AWS_EC2_METADATA_DISABLED"), "true") {
		sources = append(sources, source{&credentials.IAM{Client: client}, "the role of the pod, task or instance", "it has no key"})
	}
	return credentials.New(&chain{sources: sources})
}

type source struct {
	credentials.Provider
	name  string
	empty string // the reason if it returns neither a key nor an error
}

// chain uses the first source that has a key. The library's chain discards the errors, and
// then sends unsigned requests.
type chain struct {
	sources []source
	current credentials.Provider
}

func (c *chain) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	var reasons []string
	for _, s := range c.sources {
		key, err := s.RetrieveWithCredContext(cc)
		if err == nil && key.AccessKeyID != "" && key.SecretAccessKey != "" {
			c.current = s.Provider
			return key, nil
		}
		reasons = append(reasons, fmt.Sprint(s.name, ": ", cmp.Or(err, errors.New(s.empty))))
	}
	c.current = nil
	return credentials.Value{}, errors.New("no credentials: " + strings.Join(reasons, "; "))
}

func (c *chain) Retrieve() (credentials.Value, error) { return c.RetrieveWithCredContext(nil) }
func (c *chain) IsExpired() bool                      { return c.current == nil || c.current.IsExpired() }
