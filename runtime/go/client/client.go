// Package client speaks to the centrals of a Konorkestra cluster.
//
// [Client.API] has a generated method for each route. This package adds what all of them share: the key,
// several addresses, retries under one idempotency key, and typed errors; and what spans requests:
// [Client.WaitForJob], [Client.Events] and [List].
package client

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"konorkestra/client/api"
)

const defaultTimeout = 30 * time.Second

// Config says where a cluster is and who asks. [Settings.Resolve] fills it as `konor` does.
type Config struct {
	// URL is the address of a central, or several with commas between.
	URL    string
	APIKey string
	// Token gives the token of a sign-in. It is asked for each request, since tokens are renewed.
	Token func(context.Context) (string, error)
	// CA holds PEM certificates that are trusted beside those of the system.
	CA []byte
	// Timeout bounds one try at one central; 30 s unless given. A diff of a Deployment may take 5 minutes.
	Timeout time.Duration
	// RetryBudget is how long a request retries while no central responds or leads. It applies only after a
	// central has responded to this client, so a wrong address fails immediately.
	RetryBudget time.Duration
	// OnStale is called when a read returns data that may be this old, because no central has a leader.
	OnStale func(age time.Duration)
}

// Client is safe for use by several goroutines.
type Client struct {
	// API has every route. A refusal comes back as the error, a [*RefusedError], never as a response.
	API *api.ClientWithResponses

	config      Config
	http        *http.Client
	centrals    *centrals
	hasAnswered atomic.Bool
	// pause and silenceMax are fields so that tests need not wait.
	pause      func(context.Context, time.Duration) error
	silenceMax time.Duration
}

// New checks the configuration, and sends nothing yet.
func New(config Config) (*Client, error) {
	known, err := parseCentrals(config.URL)
	if err != nil {
		return nil, err
	}
	if strings.ContainsFunc(config.APIKey, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return nil, errors.New("the API key contains a space, a line break or a non-ASCII character")
	}
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, IdleConnTimeout: time.Minute}
	if len(config.CA) > 0 {
		roots, err := x509.SystemCertPool()
		if err != nil {
			roots = x509.NewCertPool()
		}
		if !roots.AppendCertsFromPEM(config.CA) {
			return nil, errors.New("the CA contains no PEM certificate")
		}
		transport.TLSClientConfig = &tls.Config{RootCAs: roots}
	}
	config.Timeout = cmp.Or(config.Timeout, defaultTimeout)
	c := &Client{config: config, centrals: known, pause: pause, silenceMax: silenceMax}
	c.http = &http.Client{
		Transport: transport,
		// A redirect would take the key along to wherever it points.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	c.API, err = api.NewClientWithResponses("/", api.WithHTTPClient(requester{c}))
	return c, err
}

// Get reads a path such as /api/v1/groups/shop into view. Numbers in an `any` become [json.Number].
func (c *Client) Get(ctx context.Context, path string, query url.Values, view any) error {
	return c.Call(ctx, Request{Method: http.MethodGet, Path: path, Query: query}, view)
}

// Request is a request to any route.
type Request struct {
	Method string
	// Path is percent-encoded already.
	Path   string
	Query  url.Values
	Header http.Header
	// Body is sent as JSON, unless it is nil.
	Body any
	// Message says why a write is made, for its job and the audit.
	Message string
}

// Call sends a request, and reads the answer into view unless that is nil.
func (c *Client) Call(ctx context.Context, asked Request, view any) error {
	request, err := asked.build(ctx)
	if err != nil {
		return err
	}
	response, err := requester{c}.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if view == nil || response.StatusCode == http.StatusNoContent {
		return nil
	}
	decoder := json.NewDecoder(response.Body)
	decoder.UseNumber()
	if err := decoder.Decode(view); err != nil {
		return unexpected(response, err)
	}
	return nil
}

// Submit sends a write that is answered with a job. The job is durable then, and may still fail.
func (c *Client) Submit(ctx context.Context, asked Request) (*api.Job, error) {
	var job api.Job
	if err := c.Call(ctx, asked, &job); err != nil {
		return nil, err
	}
	return &job, nil
}

// Apply declares manifests as one job. It keeps the edits of keys that the manifests do not change.
func (c *Client) Apply(ctx context.Context, message string, documents ...api.Manifest) (*api.Job, error) {
	return c.Submit(ctx, Request{Method: http.MethodPost, Path: "/api/v1/apply", Body: documents, Message: message})
}

// Document makes a manifest. A name that begins with a slash is a path.
func Document(kind, name string, spec map[string]any) api.Manifest {
	metadata := map[string]any{"name": name}
	if strings.HasPrefix(name, "/") {
		metadata = map[string]any{"path": name}
	}
	return api.Manifest{APIVersion: "konorkestra/v1", Kind: kind, Metadata: metadata, Spec: spec}
}

func (asked Request) build(ctx context.Context) (*http.Request, error) {
	var body []byte
	if asked.Body != nil {
		var err error
		if body, err = json.Marshal(asked.Body); err != nil {
			return nil, fmt.Errorf("cannot encode the body of %s %s: %w", asked.Method, asked.Path, err)
		}
	}
	request, err := http.NewRequestWithContext(ctx, asked.Method, asked.Path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	if len(asked.Query) > 0 {
		request.URL.RawQuery = asked.Query.Encode()
	}
	if asked.Header != nil {
		request.Header = asked.Header.Clone()
	}
	if body != nil {
		request.Header.Set("Content-Type", "application/json")
	}
	if asked.Message != "" {
		request.Header.Set("Konor-Message", url.PathEscape(asked.Message))
	}
	return request, nil
}

func pause(ctx context.Context, delay time.Duration) error {
	select {
	case <-time.After(delay):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
