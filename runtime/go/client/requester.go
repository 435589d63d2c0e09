package client

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	mathrand "math/rand/v2"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"konorkestra/client/api"
)

const (
	attemptsMax    = 4
	answerBytesMax = 256 << 20
	// preferWaitMax is how long a central holds an answer back for `Prefer: wait`.
	preferWaitMax = time.Minute
	awayPause     = 500 * time.Millisecond
	// fallbackTimeout bounds a try while a stale response is at hand.
	fallbackTimeout = 2 * time.Second
	eventStream     = "text/event-stream"
)

// requester carries out the requests of a client, the generated ones too.
type requester struct{ *Client }

// exchange is one request over all its tries.
type exchange struct {
	request      *http.Request
	body         []byte
	isRepeatable bool
	firstSent    time.Time
}

// Do gives an answer that is no refusal, or an error.
func (r requester) Do(given *http.Request) (*http.Response, error) {
	asked, err := newExchange(given)
	if err != nil {
		return nil, err
	}
	ctx := given.Context()
	patientUntil := time.Now().Add(r.config.RetryBudget)
	var undecided error
	for attempt := 1; ; attempt++ {
		response, err := r.tryEach(asked)
		if err == nil {
			return response, nil
		}
		if refused, ok := errors.AsType[*RefusedError](err); ok && refused.Code == "KONOR_ENGINE_UNDECIDED" {
			undecided = err
		}
		isPatient := r.hasAnswered.Load() && time.Now().Before(patientUntil)
		delay, mayRepeat := asked.delayAfter(err, attempt, isPatient)
		if !mayRepeat && undecided != nil && IsRetryable(err) {
			// An unavailable central knows nothing of the earlier attempt.
			return nil, undecided
		}
		if !mayRepeat {
			return nil, err
		}
		if ended := r.pause(ctx, delay); ended != nil {
			return nil, fmt.Errorf("%w: %w", ended, err)
		}
	}
}

func newExchange(given *http.Request) (*exchange, error) {
	request := given.Clone(given.Context())
	asked := &exchange{request: request}
	asked.isRepeatable = !api.Unrepeatable.MatchString(request.Method + " " + request.URL.Path)
	if given.Body != nil {
		defer given.Body.Close()
		var err error
		if asked.body, err = io.ReadAll(given.Body); err != nil {
			return nil, err
		}
	}
	if request.Header.Get("Accept") == "" {
		request.Header.Set("Accept", "application/json")
	}
	if request.Method != http.MethodGet && asked.isRepeatable && request.Header.Get("Idempotency-Key") == "" {
		request.Header.Set("Idempotency-Key", rand.Text())
	}
	return asked, nil
}

// delayAfter says whether an error is worth another attempt, and when.
func (e *exchange) delayAfter(err error, attempt int, isPatient bool) (time.Duration, bool) {
	refused, isRefused := errors.AsType[*RefusedError](err)
	if !isRefused {
		return awayPause, isPatient && IsRetryable(err) && (e.isRepeatable || wasNeverSent(err))
	}
	// After a 503 a write may have happened; after a 429 it has not.
	isSafe := refused.Status == http.StatusTooManyRequests ||
		(refused.Status == http.StatusServiceUnavailable && e.isRepeatable)
	delay := refused.retryAfter/2 + mathrand.N(refused.retryAfter/2+1)
	return delay, refused.Retryable && isSafe && (isPatient || attempt < attemptsMax)
}

func wasNeverSent(err error) bool {
	failed, ok := errors.AsType[*net.OpError](err)
	return ok && failed.Op == "dial"
}

// tryEach asks the centrals in turn until one answers.
func (r requester) tryEach(asked *exchange) (*http.Response, error) {
	ctx := asked.request.Context()
	if r.config.Token != nil {
		token, err := r.config.Token(ctx)
		if err != nil {
			return nil, fmt.Errorf("cannot get a bearer token: %w", err)
		}
		asked.request.Header.Set("Authorization", "Bearer "+token)
	}
	addresses := r.centrals.inTurn()
	var silence error
	var stale *http.Response
	wasBroken := false
	for at := 0; at < len(addresses); {
		var response *http.Response
		if response, silence = r.tryAt(addresses[at], asked, stale != nil); silence == nil {
			if !isStaleRead(response) {
				closeBody(stale)
				return r.judge(asked, response)
			}
			if stale == nil || stale.StatusCode >= http.StatusInternalServerError {
				stale, response = response, stale
			}
			closeBody(response)
			r.centrals.passOver(addresses[at])
			at++
			continue
		}
		if ctx.Err() != nil && stale != nil {
			break
		}
		if ctx.Err() != nil {
			return nil, fmt.Errorf("request to %s: %w", addresses[at], ctx.Err())
		}
		if !asked.isRepeatable && !wasNeverSent(silence) {
			break
		}
		// A connection that broke may only have been an old one: the same central gets one more try.
		if !wasBroken && !wasNeverSent(silence) && !errors.Is(silence, errTooSlow) {
			wasBroken = true
			continue
		}
		r.centrals.passOver(addresses[at])
		at++
	}
	if stale != nil {
		if seconds, err := strconv.Atoi(stale.Header.Get("Konor-Stale")); err == nil && r.config.OnStale != nil {
			r.config.OnStale(time.Duration(seconds) * time.Second)
		}
		return r.judge(asked, stale)
	}
	return nil, &UnreachableError{URLs: addresses, Err: silence}
}

// isStaleRead reports whether a central without contact to a leader served a read. Another central may be current.
func isStaleRead(response *http.Response) bool {
	return response.Request.Method == http.MethodGet && response.Header.Get("Konor-Stale") != ""
}

func closeBody(response *http.Response) {
	if response != nil {
		_ = response.Body.Close()
	}
}

var errTooSlow = errors.New("no response in time")

// tryAt asks one central. All of an answer is read here, so that one which is cut off counts as none.
func (r requester) tryAt(address string, asked *exchange, hasFallback bool) (*http.Response, error) {
	timeout := r.config.Timeout
	if hasFallback {
		timeout = min(timeout, fallbackTimeout)
	}
	if asked.request.Header.Get("Prefer") != "" {
		timeout += preferWaitMax
	}
	ctx, cancel := context.WithCancelCause(asked.request.Context())
	timer := time.AfterFunc(timeout, func() { cancel(errTooSlow) })
	defer timer.Stop()
	response, err := r.send(ctx, address, asked)
	if err != nil {
		cancel(nil)
		return nil, err
	}
	if strings.HasPrefix(response.Header.Get("Content-Type"), eventStream) {
		response.Body = &streamBody{response.Body, cancel}
		return response, nil
	}
	defer cancel(nil)
	defer response.Body.Close()
	body, err := io.ReadAll(http.MaxBytesReader(nil, response.Body, answerBytesMax))
	if err != nil {
		return nil, err
	}
	isOfGateway := response.StatusCode >= http.StatusBadGateway && response.StatusCode <= http.StatusGatewayTimeout
	if isOfGateway && response.Header.Get("Konor-Index") == "" && !isProblem(response) {
		return nil, fmt.Errorf("it returned %d: no central is available behind this address", response.StatusCode)
	}
	response.Body = io.NopCloser(bytes.NewReader(body))
	return response, nil
}

func (r requester) send(ctx context.Context, address string, asked *exchange) (*http.Response, error) {
	given := asked.request
	query := given.URL.Query()
	if index := r.centrals.newestIndex(); given.Method == http.MethodGet && index != "" && !query.Has("index") {
		query.Set("index", index)
	}
	request, err := http.NewRequestWithContext(ctx, given.Method, address+given.URL.EscapedPath(), bytes.NewReader(asked.body))
	if err != nil {
		return nil, err
	}
	request.URL.RawQuery = query.Encode()
	request.Header = given.Header.Clone()
	if request.Header.Get("Idempotency-Key") != "" {
		// Otherwise net/http resends the write itself, without its age.
		request.GetBody = nil
	}
	if asked.firstSent.IsZero() {
		asked.firstSent = time.Now()
	} else if given.Method != http.MethodGet {
		// Central needs the age of a retry, so that a write ends no kill switch that followed its first attempt.
		request.Header.Set("Konor-Elapsed-Ms", strconv.FormatInt(time.Since(asked.firstSent).Milliseconds(), 10))
	}
	if r.config.APIKey != "" {
		request.Header.Set("X-Api-Key", r.config.APIKey)
	}
	return r.http.Do(request)
}

// judge turns what a central refused into an error.
func (r requester) judge(asked *exchange, response *http.Response) (*http.Response, error) {
	if response.StatusCode < http.StatusMultipleChoices || response.StatusCode == http.StatusNotModified {
		r.hasAnswered.Store(true)
		r.centrals.noteIndex(response.Header.Get("Konor-Index"))
		return response, nil
	}
	refused, err := refusalIn(response)
	if err != nil {
		return nil, unexpected(response, err)
	}
	r.hasAnswered.Store(true)
	sent := response.Request.URL.Query().Get("index")
	isOwnIndex := sent != "" && !asked.request.URL.Query().Has("index")
	if isOwnIndex && refused.Code == "KONOR_ENGINE_INVALID" && refused.Details["index"] != nil {
		// The cluster was restored, and will never reach the index of before.
		r.centrals.forgetIndex()
		return r.tryEach(asked)
	}
	if refused.Code == CodeJobFailed || refused.Code == CodeNotFound {
		r.centrals.noteIndex(response.Header.Get("Konor-Index"))
	}
	return nil, refused
}

func isProblem(response *http.Response) bool {
	return strings.HasPrefix(response.Header.Get("Content-Type"), "application/problem+json")
}

func refusalIn(response *http.Response) (*RefusedError, error) {
	defer response.Body.Close()
	if !isProblem(response) {
		return nil, errors.New("the response has no problem document")
	}
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return nil, err
	}
	refused := &RefusedError{retryAfter: time.Second}
	if seconds, err := strconv.ParseUint(response.Header.Get("Retry-After"), 10, 16); err == nil {
		refused.retryAfter = time.Duration(seconds) * time.Second
	}
	if err := json.Unmarshal(body, &refused.Problem); err != nil {
		return nil, err
	}
	if refused.Code == CodeJobFailed {
		return refused, json.Unmarshal(body, &refused.Job)
	}
	return refused, nil
}

// streamBody ends the context of its request when it is closed.
type streamBody struct {
	io.ReadCloser
	cancel context.CancelCauseFunc
}

func (b *streamBody) Close() error {
	b.cancel(nil)
	return b.ReadCloser.Close()
}
