package konorkestra

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"
)

type countedRequest struct {
	revision int64
	ok       bool
}

type countSpy struct {
	recorder
	counted chan countedRequest
}

func (s *countSpy) countRequest(revision int64, _ requestOrigin, result requestResult) {
	s.counted <- countedRequest{revision, result != requestFailed}
}

func TestMiddlewareCountsEachRequestOnceForTheRevisionAtItsStart(t *testing.T) {
	type writer = http.ResponseWriter
	// hang makes the client leave, and blocks until the request is counted.
	for name, test := range map[string]struct {
		ok     bool
		handle func(w writer, hang func())
	}{
		"empty":       {true, func(writer, func()) {}},
		"404":         {true, func(w writer, _ func()) { w.WriteHeader(404) }},
		"103 and 500": {false, func(w writer, _ func()) { w.WriteHeader(103); w.WriteHeader(500) }},
		"panic":       {false, func(w writer, _ func()) { w.Write([]byte("a")); panic(http.ErrAbortHandler) }},
		"hung":        {false, func(w writer, hang func()) { w.WriteHeader(200); hang() }},
		"left stream": {true, func(w writer, hang func()) { w.(http.Flusher).Flush(); hang() }},
		"left copy":   {true, func(w writer, hang func()) { io.CopyN(w, strings.NewReader("ab"), 2); hang() }},
		"failed copy": {false, func(w writer, _ func()) {
			io.Copy(w, iotest.ErrReader(io.ErrClosedPipe))
			w.WriteHeader(502)
		}},
		"upgrade": {true, func(w writer, hang func()) {
			conn, _, _ := w.(http.Hijacker).Hijack()
			conn.Close()
			hang()
		}},
		"controller": {true, func(w writer, _ func()) {
			must(0, http.NewResponseController(w).SetWriteDeadline(time.Time{}))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			konor, spy := NewTestClient(nil), &countSpy{counted: make(chan countedRequest, 2)}
			defer konor.Close()
			konor.transport = spy
			ctx, leave := context.WithCancel(t.Context())
			defer leave()
			release := make(chan struct{})
			server := httptest.NewServer(konor.Middleware(http.HandlerFunc(func(w writer, _ *http.Request) {
				konor.Push(values{"n": 2})
				test.handle(w, func() { leave(); <-release })
			})))
			if response, err := server.Client().Do(must(http.NewRequestWithContext(ctx, "GET", server.URL, nil))); err == nil {
				response.Body.Close()
			}
			got := <-spy.counted
			close(release)
			server.Close()
			if got != (countedRequest{1, test.ok}) || len(spy.counted) > 0 {
				t.Errorf("counted %v and %d more", got, len(spy.counted))
			}
		})
	}
}

func TestMiddlewareSkipsProbesAndIgnoredPaths(t *testing.T) {
	for request, want := range map[string][]bool{
		"/healthz?full": nil, "/ping": nil, "/internal": nil, "/internal/a": nil, "/": nil, "/a kube-probe/1.34": nil,
		"/ping/a": {true}, "/internals": {true}, "/a curl/8": {true},
	} {
		konor := NewTestClient(nil)
		path, agent, _ := strings.Cut(request, " ")
		r := httptest.NewRequest("GET", path, nil)
		r.Header.Set("User-Agent", agent)
		konor.Middleware(http.NotFoundHandler(), "/internal/", "/").ServeHTTP(httptest.NewRecorder(), r)
		if got := konor.Requests(); !slices.Equal(got, want) {
			t.Errorf("%s: counted %v", request, got)
		}
		konor.Close()
	}
}

type countingTransport struct {
	recorder
	counts requestCounts
}

func (c *countingTransport) countRequest(revision int64, origin requestOrigin, result requestResult) {
	c.counts.countRequest(revision, origin, result)
}

func (c *countingTransport) timeSuccess(revision int64, origin requestOrigin, duration time.Duration) {
	c.counts.timeSuccess(revision, origin, duration)
}

func TestMiddlewareTimesASuccessfulGRPCCallOnce(t *testing.T) {
	konor, counting := NewTestClient(nil), &countingTransport{}
	defer konor.Close()
	konor.transport = counting
	counting.counts.takeCounts(true)
	counting.counts.countingDurations.Store(true)
	for _, timesItself := range []bool{false, true} {
		for _, code := range []string{"0", "0", "16", "13"} {
			r := httptest.NewRequest("POST", "/shop.Cart/Add", nil)
			r.Header.Set("Content-Type", "application/grpc")
			konor.Middleware(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("Grpc-Status", code)
				if timesItself {
					konor.CountTimedRequest(code == "0", time.Hour)
				}
			})).ServeHTTP(httptest.NewRecorder(), r)
		}
		var timed uint32
		for _, count := range counting.counts.takeCounts(true)[0].Durations {
			timed += count
		}
		if timed != 2 {
			t.Errorf("CountTimedRequest %v: timed %d calls", timesItself, timed)
		}
	}
}

func TestMiddlewareCountsAGRPCCallOnceByItsStatus(t *testing.T) {
	konor, counting := NewTestClient(nil), &countingTransport{}
	defer konor.Close()
	konor.transport = counting
	counting.counts.takeCounts(true)
	for _, trailer := range []string{"Grpc-Status", http.TrailerPrefix + "Grpc-Status"} {
		for code, want := range map[string]tally{
			"0": {1, 0, 0}, "16": {1, 0, 1}, "13": {1, 1, 0}, "": {1, 1, 0},
		} {
			for _, countsItself := range []bool{false, true} {
				r := httptest.NewRequest("POST", "/shop.Cart/Add", nil)
				r.Header.Set("Content-Type", "application/grpc+proto")
				konor.Middleware(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
					w.(http.Flusher).Flush()
					w.Header().Set(trailer, code)
					if countsItself {
						konor.CountRequest(want.Failed == 0)
					}
				})).ServeHTTP(httptest.NewRecorder(), r)
				if got := counting.counts.takeCounts(true); len(got) != 1 || got[0].Revision != 1 || got[0].tally != want {
					t.Errorf("%s %q, CountRequest %v: counted %v", trailer, code, countsItself, got)
				}
			}
		}
	}
}
