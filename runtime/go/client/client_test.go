package client

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"konorkestra/client/api"
)

const testKey = "a-key-that-no-error-may-show"

// played is a central that gives its answers in order, and the last one from then on.
type played struct {
	*httptest.Server
	mutex sync.Mutex
	asked []*http.Request
}

func play(t *testing.T, answers ...http.HandlerFunc) *played {
	central := &played{}
	central.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/api/v1/centrals" {
			answer(`{"items":[]}`)(w, r)
			return
		}
		central.mutex.Lock()
		central.asked = append(central.asked, r)
		next := answers[min(len(central.asked), len(answers))-1]
		central.mutex.Unlock()
		next(w, r)
	}))
	t.Cleanup(central.Close)
	return central
}

func (p *played) seen(part func(*http.Request) string) []string {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	var parts []string
	for _, request := range p.asked {
		parts = append(parts, part(request))
	}
	return parts
}

func header(name string) func(*http.Request) string {
	return func(r *http.Request) string { return r.Header.Get(name) }
}

func parameter(name string) func(*http.Request) string {
	return func(r *http.Request) string { return r.URL.Query().Get(name) }
}

func answer(body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		io.WriteString(w, body)
	}
}

func at(index string, next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Konor-Index", index)
		next(w, r)
	}
}

func refuse(status int, code, more string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(status)
		fmt.Fprintf(w, `{"status":%d,"code":%q,"detail":"no"%s}`, status, code, more)
	}
}

var noLeader = refuse(503, "KONOR_ENGINE_NO_LEADER", `,"retryable":true`)

func cutOff(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }

func connect(t *testing.T, config Config) *Client {
	config.APIKey = testKey
	c, err := New(config)
	if err != nil {
		t.Fatal(err)
	}
	c.pause = func(ctx context.Context, _ time.Duration) error { return ctx.Err() }
	return c
}

func expect[Value comparable](t *testing.T, got []Value, want ...Value) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Fatalf("got %v, want %v", got, want)
	}
}

func TestAWriteKeepsItsKeyOverAllTriesAndCentrals(t *testing.T) {
	first, second := play(t, noLeader, cutOff), play(t, answer(`{"id":"j"}`))
	c := connect(t, Config{URL: first.URL + ", " + second.URL + "/"})
	for range 2 {
		if _, err := c.Apply(t.Context(), "", Document("Group", "shop", nil)); err != nil {
			t.Fatal(err)
		}
	}
	keys := slices.Compact(append(first.seen(header("Idempotency-Key")), second.seen(header("Idempotency-Key"))...))
	if len(keys) != 2 || keys[0] == "" || len(second.asked) != 2 {
		t.Fatalf("two writes had the keys %q", keys)
	}
}

func TestOnlyWhatIsRetryableIsRepeatedAndNotForEver(t *testing.T) {
	for tries, refusal := range map[int]http.HandlerFunc{attemptsMax: noLeader, 1: refuse(503, "X", "")} {
		central := play(t, refusal)
		_, err := connect(t, Config{URL: central.URL}).API.GetGroupsNameWithResponse(t.Context(), "shop", nil)
		if _, isRefused := errors.AsType[*RefusedError](err); !isRefused || len(central.asked) != tries {
			t.Fatalf("%d tries, want %d: %v", len(central.asked), tries, err)
		}
	}
}

func TestTheRetryOfAWriteStatesItsAge(t *testing.T) {
	central := play(t, noLeader, answer(`{"id":"j"}`))
	c := connect(t, Config{URL: central.URL})
	c.pause = func(ctx context.Context, _ time.Duration) error { return pause(ctx, 20*time.Millisecond) }
	if _, err := c.Apply(t.Context(), "", Document("Group", "shop", nil)); err != nil {
		t.Fatal(err)
	}
	ages := central.seen(header("Konor-Elapsed-Ms"))
	if age, err := strconv.Atoi(ages[1]); ages[0] != "" || err != nil || age < 20 {
		t.Fatalf("the two attempts had the ages %q", ages)
	}
}

func TestAWriteThatLostAReusedConnectionStatesItsAge(t *testing.T) {
	central := play(t, answer(`{"id":"j"}`), cutOff, answer(`{"id":"k"}`))
	c := connect(t, Config{URL: central.URL})
	for range 2 {
		if _, err := c.Apply(t.Context(), "", Document("Group", "shop", nil)); err != nil {
			t.Fatal(err)
		}
	}
	if ages := central.seen(header("Konor-Elapsed-Ms")); len(ages) != 3 || ages[2] == "" {
		t.Fatalf("the three attempts had the ages %q", ages)
	}
}

func TestAWriteThatWouldHappenTwiceIsSentOnce(t *testing.T) {
	central := play(t, cutOff)
	err := connect(t, Config{URL: central.URL}).Call(t.Context(), Request{Method: "POST", Path: "/api/v1/seal/keys"}, nil)
	expect(t, central.seen(header("Idempotency-Key")), "")
	expect(t, []bool{IsRetryable(err)}, true)
}

func TestPatienceCountsOnceACentralHasAnswered(t *testing.T) {
	central := play(t, cutOff, cutOff, answer("{}"), cutOff, cutOff, cutOff, cutOff, cutOff, answer("{}"))
	c := connect(t, Config{URL: central.URL, RetryBudget: time.Hour})
	get := func() bool { return c.Get(t.Context(), "/x", nil, nil) == nil }
	expect(t, []bool{get(), get(), get()}, false, true, true)
}

func TestRetryBudgetOutlastsLostCentrals(t *testing.T) {
	central := play(t, answer("{}"), cutOff, cutOff, cutOff, cutOff, cutOff, answer("{}"))
	c := connect(t, Config{URL: central.URL, RetryBudget: time.Hour})
	get := func() bool { return c.Get(t.Context(), "/x", nil, nil) == nil }
	expect(t, []bool{get(), get()}, true, true)
}

func TestACentralThatHangsIsPassedOver(t *testing.T) {
	hanging := play(t, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	c := connect(t, Config{URL: hanging.URL + "," + play(t, answer("{}")).URL, Timeout: time.Second})
	expect(t, []error{c.Get(t.Context(), "/x", nil, nil)}, nil)
}

func TestReadsNeverGoBackwardAndOutliveARestore(t *testing.T) {
	foreign := refuse(400, "KONOR_ENGINE_INVALID", `,"details":{"index":"1-9"}`)
	central := play(t, at("1-9", answer("{}")), at("1-3", answer("{}")), foreign, at("2-4", answer("{}")))
	c := connect(t, Config{URL: central.URL})
	for range 4 {
		expect(t, []error{c.Get(t.Context(), "/x", nil, nil)}, nil)
	}
	expect(t, central.seen(parameter("index")), "", "1-9", "1-9", "", "2-4")
}

func TestLargeIntegersSurvive(t *testing.T) {
	const large = "18446744073709551615"
	c := connect(t, Config{URL: play(t, answer(`{"value":`+large+`}`)).URL})
	typed, err := c.API.GetConfigPathKeyWithResponse(t.Context(), "/a/b", "k", nil)
	var loose map[string]any
	expect(t, []error{err, c.Get(t.Context(), "/x", nil, &loose)}, nil, nil)
	expect(t, []any{string(typed.JSON200.Value), loose["value"]}, any(large), any(json.Number(large)))
}

func TestAKeyThatWouldNameItsConfigSetIsNotSent(t *testing.T) {
	central := play(t, answer("{}"))
	c := connect(t, Config{URL: central.URL})
	for _, key := range []string{"", ".", "..", "a/b"} {
		_, err := c.API.DeleteConfigPathKeyWithResponse(t.Context(), "/shop", key, nil)
		expect(t, []bool{err == nil}, key == "a/b")
	}
	expect(t, central.seen(func(r *http.Request) string { return r.RequestURI }), "/api/v1/config/%2Fshop/a%2Fb")
}

func TestListFollowsTheCursor(t *testing.T) {
	central := play(t, answer(`{"items":[{"name":"a"}],"next":"c"}`), answer(`{"items":[{"name":"b"}],"next":null}`))
	var names []string
	for group, err := range List[api.Group](t.Context(), connect(t, Config{URL: central.URL}), "/api/v1/groups", nil) {
		expect(t, []error{err}, nil)
		names = append(names, group.Name)
	}
	expect(t, names, "a", "b")
	expect(t, central.seen(parameter("cursor")), "", "c")
}

func TestTheKeyIsInNoErrorAndFollowsNoRedirect(t *testing.T) {
	elsewhere := play(t, answer("{}"))
	echo := func(w http.ResponseWriter, r *http.Request) { http.Error(w, r.Header.Get("X-Api-Key"), 404) }
	var failures []error
	for _, next := range []http.HandlerFunc{cutOff, echo, http.RedirectHandler(elsewhere.URL, 307).ServeHTTP} {
		failures = append(failures, connect(t, Config{URL: play(t, next).URL}).Get(t.Context(), "/x", nil, nil))
	}
	_, badKey := New(Config{URL: elsewhere.URL, APIKey: testKey + "\n"})
	_, badURL := New(Config{URL: "http://me:" + testKey + "@central.example"})
	for _, err := range append(failures, badKey, badURL) {
		if err == nil || strings.Contains(fmt.Sprintf("%v %#v", err, err), testKey) || HasCode(err, CodeNotFound) {
			t.Fatalf("got %v", err)
		}
	}
	expect(t, elsewhere.seen(header("X-Api-Key")))
}

func TestACentralIsTrustedByItsCA(t *testing.T) {
	central := httptest.NewTLSServer(answer("{}"))
	defer central.Close()
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: central.Certificate().Raw})
	works := func(ca []byte) bool {
		return connect(t, Config{URL: central.URL, CA: ca}).Get(t.Context(), "/x", nil, nil) == nil
	}
	expect(t, []bool{works(nil), works(ca)}, false, true)
}

func TestNamedCentralsAreNeverLessSafe(t *testing.T) {
	known, _ := parseCentrals("https://localhost:1")
	for _, named := range []string{"http://localhost:2", "https://central.example", "https://localhost:3", "?"} {
		known.learn(named)
	}
	expect(t, known.inTurn(), "https://localhost:1", "https://localhost:3")
}

func TestAStaleReadIsUsedOnlyIfNoCentralIsCurrent(t *testing.T) {
	stale := func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Konor-Stale", "30")
		answer(`"old"`)(w, r)
	}
	for want, second := range map[string]http.HandlerFunc{"new": answer(`"new"`), "old": cutOff} {
		var got string
		c := connect(t, Config{URL: play(t, stale).URL + "," + play(t, second).URL})
		expect(t, []error{c.Get(t.Context(), "/x", nil, &got)}, nil)
		expect(t, []string{got}, want)
	}
}

func TestALaterRefusalDoesNotHideAnUndecidedWrite(t *testing.T) {
	central := play(t, refuse(503, "KONOR_ENGINE_UNDECIDED", `,"retryable":true`), noLeader)
	_, err := connect(t, Config{URL: central.URL}).API.PostFreezeWithResponse(t.Context(), nil)
	refused, _ := errors.AsType[*RefusedError](err)
	expect(t, []string{refused.Code}, "KONOR_ENGINE_UNDECIDED")
}
