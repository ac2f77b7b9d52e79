package cli

import (
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"

	"golang.org/x/time/rate"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/presence"
)

// invitesPerSecond is half of the node's limit on the requests of an API key.
const invitesPerSecond = 250

// inviteTable invites everybody in the file of --from. It prints no link unless it has all of them,
// so that no mail merge begins with a part of the list.
func (cmd *inviteCommand) inviteTable(c *console) error {
	in, _, err := openInput(c, cmd.From)
	if err != nil {
		return err
	}
	defer in.Close()
	people, err := cmd.readInvitees(in, notesTo(c.err))
	if err != nil {
		return fmt.Errorf("%s: %w; nobody was invited", cmd.From, err)
	}
	links, err := cmd.createLinks(c, people)
	if err != nil {
		return err
	}
	if people, links = withoutErased(c, people, links); len(links) == 0 {
		return fmt.Errorf("%s: all of its users were erased; nobody was invited", cmd.From)
	}
	if err := writeLinks(c.out, people, links); err != nil {
		return err
	}
	summarizeLinks(c, links, len(cmd.Pool) > 0)
	return nil
}

// createLinks returns a link for each person, which is empty for one who was erased. It omits the QR codes, which would take most of the memory.
func (cmd *inviteCommand) createLinks(c *console, people []invitee) ([]httpapi.SignInLinkBody, error) {
	base, key, err := cmd.endpoint(c)
	if err != nil {
		return nil, err
	}
	update, finish := showProgress(c, "inviting", int64(len(people)))
	defer finish()
	links, pools, pace := make([]httpapi.SignInLinkBody, len(people)), cmd.pools(), rate.NewLimiter(invitesPerSecond, invitesPerSecond)
	for i, person := range people {
		asked := httpapi.NewSignInBody{Pools: pools, Bulk: true}
		if person.name != "" { // an empty cell must not erase the name of an existing user
			asked.Name = &person.name
		}
		_ = pace.Wait(context.Background()) // cannot fail without a deadline
		err := cmd.send(base, key, http.MethodPost, "/v1/users/"+url.PathEscape(string(person.user))+"/invites", asked, &links[i])
		if p, ok := errors.AsType[*edge.Problem](err); ok && p.Status == http.StatusGone {
			continue
		}
		if err != nil && i == 0 {
			return nil, err // the node or the flags are at fault, not the file
		}
		if err != nil {
			return nil, fmt.Errorf("%s: line %d: %w; no link was printed, so run the command again for the whole file", cmd.From, person.line, err)
		}
		links[i].QR = ""
		update(int64(i + 1))
	}
	return links, nil
}

// withoutErased drops the people who have no link, and says so.
func withoutErased(c *console, people []invitee, links []httpapi.SignInLinkBody) (invited []invitee, theirLinks []httpapi.SignInLinkBody) {
	var erased []invitee
	for i, person := range people {
		if links[i].URL == "" {
			erased = append(erased, person)
		} else {
			invited, theirLinks = append(invited, person), append(theirLinks, links[i])
		}
	}
	if len(erased) > 0 {
		fmt.Fprintf(c.err, "kith: skipped %s, such as %s on line %d; to use such an id again, run: kith invite %[2]s\n", plural(len(erased), "erased user"), erased[0].user, erased[0].line)
	}
	return invited, theirLinks
}

func writeLinks(w io.Writer, people []invitee, links []httpapi.SignInLinkBody) error {
	rows := [][]string{{"user", "name", "link"}}
	for i, person := range people {
		rows = append(rows, []string{asCellText(string(person.user)), asCellText(person.name), links[i].URL})
	}
	return csv.NewWriter(w).WriteAll(rows)
}

func summarizeLinks(c *console, links []httpapi.SignInLinkBody, inPool bool) {
	similar := map[presence.PublicID]presence.PublicID{}
	var existing, renamed []presence.PublicID
	for _, link := range links {
		maps.Copy(similar, link.Similar)
		if !slices.Contains(link.Created, link.User) {
			existing = append(existing, link.User)
		}
		if link.Renamed {
			renamed = append(renamed, link.User)
		}
	}
	warnOfLink(c, links[0].URL)
	warnOfAllSimilar(c, similar)
	if !inPool {
		fmt.Fprintln(c.err, "kith: without --pool, new users join no event, and their page opens on the map")
	}
	if len(existing) > 0 {
		fmt.Fprintf(c.err, "kith: %s existed already, such as %s; each of their links opens the existing account, and their earlier links stay valid\n", plural(len(existing), "user"), existing[0])
	}
	if len(renamed) > 0 {
		fmt.Fprintf(c.err, "kith: changed %s of existing users, such as that of %s; an empty cell keeps a name\n", plural(len(renamed), "name"), renamed[0])
	}
	fmt.Fprintf(c.err, "Invited %s. Send each link privately: it signs one browser in, and expires %s.\n", plural(len(links), "user"), localMinute(links[0].Expires))
}
