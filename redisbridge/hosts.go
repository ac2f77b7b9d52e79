package redisbridge

// Hosts returns where the URL of a Redis leads: HOST:PORT of each server, or of
// each sentinel, that it names. Of a URL that is none it is nothing.
func Hosts(text string) []string {
	t, err := parseURL(text)
	if err != nil {
		return nil
	}
	return t.addresses
}
