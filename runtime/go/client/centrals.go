package client

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"

	"konorkestra/client/api"
)

// centrals are the addresses at which a client can ask, and how far their answers have come.
type centrals struct {
	mutex sync.Mutex
	urls  []string
	at    int
	// index is the newest Konor-Index seen. Reads pass it on, so that no replica shows what was before.
	index string
}

func parseCentrals(given string) (*centrals, error) {
	known := &centrals{}
	for number, text := range strings.Split(given, ",") {
		text = strings.TrimRight(strings.TrimSpace(text), "/")
		if _, ok := parseAddress(text); !ok {
			// The text stays out of the error: it may be a key in the wrong place, or hold a password.
			return nil, fmt.Errorf("address %d is not a valid URL for central: expected http(s)://HOST:PORT", number+1)
		}
		known.urls = append(known.urls, text)
	}
	return known, nil
}

func parseAddress(text string) (*url.URL, bool) {
	address, err := url.Parse(text)
	if err != nil || address.Host == "" || address.User != nil || strings.ContainsAny(text, "?#") {
		return nil, false
	}
	return address, address.Scheme == "http" || address.Scheme == "https"
}

func isLoopback(address *url.URL) bool {
	return address.Hostname() == "localhost" || net.ParseIP(address.Hostname()).IsLoopback()
}

// inTurn gives all addresses, beginning with the one that answered last.
func (c *centrals) inTurn() []string {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return slices.Concat(c.urls[c.at:], c.urls[:c.at])
}

// passOver makes the next address the first, unless another request has done so already.
func (c *centrals) passOver(address string) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.urls[c.at] == address {
		c.at = (c.at + 1) % len(c.urls)
	}
}

// learn adds an address. The key goes there too, so never from TLS to none, nor from this machine to others.
func (c *centrals) learn(text string) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	own, _ := parseAddress(c.urls[c.at])
	other, ok := parseAddress(text)
	isSafe := ok && other.Scheme == own.Scheme && (!isLoopback(own) || isLoopback(other))
	if isSafe && !slices.Contains(c.urls, text) {
		c.urls = append(c.urls, text)
	}
}

func (c *centrals) newestIndex() string {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return c.index
}

// noteIndex keeps the newer index. One of another timeline replaces it: the cluster was restored.
func (c *centrals) noteIndex(index string) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	timeline, seq := splitIndex(index)
	knownTimeline, knownSeq := splitIndex(c.index)
	if index != "" && (timeline != knownTimeline || seq > knownSeq) {
		c.index = index
	}
}

func (c *centrals) forgetIndex() {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.index = ""
}

func splitIndex(index string) (timeline string, seq int64) {
	timeline, rest, _ := strings.Cut(index, "-")
	seq, _ = strconv.ParseInt(rest, 10, 64)
	return timeline, seq
}

// LearnCentrals asks for the addresses of the other centrals, in case the given ones go away.
// [Client.WaitForJob] and [Client.Events] do it by themselves.
func (c *Client) LearnCentrals(ctx context.Context) error {
	var page struct{ Items []api.Central }
	err := c.Get(ctx, "/api/v1/centrals", nil, &page)
	if _, isRefused := errors.AsType[*RefusedError](err); isRefused {
		// A key that may not list centrals goes on with the addresses that it has.
		return nil
	}
	for _, central := range page.Items {
		c.centrals.learn(central.URL)
	}
	return err
}
