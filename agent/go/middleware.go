package konorkestra

import (
	"bufio"
	"cmp"
	"context"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// The successes of probes and scrapes would hide the failures of real requests.
var (
	probeAgents = []string{
		"kube-probe/", "ELB-HealthChecker/", "GoogleHC/", "Consul Health Check", "Envoy/HC", "Prometheus/", "konor",
	}
	probePaths = []string{"/live", "/ready", "/ping"}
	probeTrees = []string{
		"/health", "/healthz", "/healthcheck", "/livez", "/readyz", "/metrics", "/actuator", "/-/healthy", "/-/ready",
		"/grpc.health.v1.Health",
	}
)

// Middleware counts the requests of a handler, for a policy that watches requests. A request fails if its status
// is 500 or more, if the handler panics, or if the client leaves before the response starts. Another status of 300
// or more is a refusal, except 304. A gRPC call counts by its gRPC status. Each success is timed.
//
// Each request also counts under its route: the pattern of an [http.ServeMux], the gRPC method, or else its path.
//
// It skips probes, gRPC-Web, the usual health and metrics paths, and ignorePaths with the paths below them.
func (c *Client) Middleware(next http.Handler, ignorePaths ...string) http.Handler {
	trees := slices.Clone(probeTrees)
	for _, path := range ignorePaths {
		trees = append(trees, "/"+strings.Trim(path, "/"))
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !c.transport.isCounting() || isIgnored(r, trees) {
			next.ServeHTTP(w, r)
			return
		}
		counted := &countingWriter{
			ResponseWriter: w, ctx: r.Context(), transport: c.transport, revision: c.Snapshot().revision,
			began: time.Now(),
		}
		if strings.HasPrefix(r.Header.Get("Content-Type"), "application/grpc") {
			counted.origin = originGRPC
		}
		if c.transport.isCountingRoutes() {
			if counted.route = routeAtStart(next, r, counted.origin); counted.route == (routeName{}) {
				defer counted.countLateRoute(r, r.Method, sentPath(r))
			}
		}
		// A hung handler may never return.
		stop := context.AfterFunc(counted.ctx, counted.finishAbandoned)
		hasReturned := false
		defer func() {
			if stop(); counted.ctx.Err() != nil {
				counted.finishAbandoned()
			} else if hasReturned {
				counted.finish(counted.finalResult())
			} else {
				counted.finish(requestFailed)
			}
		}()
		next.ServeHTTP(counted, r)
		hasReturned = true
	})
}

// routeAtStart returns the request's route, or nothing if a mux further in may still set the pattern.
func routeAtStart(next http.Handler, r *http.Request, origin requestOrigin) routeName {
	if origin == originGRPC {
		return grpcRoute(r.URL.Path)
	}
	pattern := r.Pattern
	if mux, isMux := next.(*http.ServeMux); isMux {
		_, pattern = mux.Handler(r)
	}
	name, _ := patternRoute(r.Method, sentPath(r), pattern)
	return name
}

func isIgnored(r *http.Request, trees []string) bool {
	for _, tree := range trees {
		if rest, found := strings.CutPrefix(r.URL.Path, tree); found && (rest == "" || rest[0] == '/') {
			return true
		}
	}
	agent := r.UserAgent()
	return slices.Contains(probePaths, r.URL.Path) ||
		// gRPC-Web has its status in the body.
		strings.HasPrefix(r.Header.Get("Content-Type"), "application/grpc-web") ||
		slices.ContainsFunc(probeAgents, func(prefix string) bool { return strings.HasPrefix(agent, prefix) })
}

// countingWriter observes one response, and counts it once.
type countingWriter struct {
	http.ResponseWriter
	ctx        context.Context
	transport  transport
	revision   int64
	began      time.Time
	origin     requestOrigin
	status     atomic.Int64
	hasStarted atomic.Bool
	// route is empty unless it was known at the start.
	route  routeName
	once   sync.Once
	result requestResult
}

func (w *countingWriter) finish(result requestResult) {
	w.once.Do(func() {
		w.result = result
		w.transport.countRequest(w.revision, w.origin, result)
		if result == requestSucceeded {
			w.transport.timeSuccess(w.revision, w.origin, time.Since(w.began))
		}
		if w.route != (routeName{}) {
			w.transport.countRoute(w.revision, w.route, result)
		}
	})
}

// countLateRoute runs after the handler, even if the client left earlier. A mux writes the pattern without a lock.
func (w *countingWriter) countLateRoute(r *http.Request, method, path string) {
	name, hasPattern := patternRoute(method, path, r.Pattern)
	if !hasPattern {
		name = pathRoute(method, path)
	}
	w.transport.countRoute(w.revision, name, w.result)
}

func (w *countingWriter) finishAbandoned() {
	switch {
	case !w.hasStarted.Load():
		w.finish(requestFailed)
	case w.origin == originGRPC:
		// The call ends as CANCELLED.
		w.finish(max(w.httpResult(), requestRefused))
	default:
		w.finish(w.httpResult())
	}
}

func (w *countingWriter) httpResult() requestResult {
	switch status := w.status.Load(); {
	case status < http.StatusMultipleChoices || status == http.StatusNotModified:
		return requestSucceeded
	case status < http.StatusInternalServerError:
		return requestRefused
	}
	return requestFailed
}

// finalResult reads the headers, which is safe only after the handler has returned.
func (w *countingWriter) finalResult() requestResult {
	if result := w.httpResult(); w.origin != originGRPC || result != requestSucceeded {
		return result
	}
	// A key with the trailer prefix keeps its case.
	get := w.Header().Get
	switch cmp.Or(get("Grpc-Status"), get(http.TrailerPrefix+"Grpc-Status"), get(http.TrailerPrefix+"grpc-status")) {
	case "0":
		return requestSucceeded
	case "1", "3", "5", "6", "7", "8", "9", "10", "11", "16":
		return requestRefused
	}
	// UNKNOWN, DEADLINE_EXCEEDED, UNIMPLEMENTED, INTERNAL, UNAVAILABLE, DATA_LOSS, or no valid status.
	return requestFailed
}

// start records that the response is on its way. WriteHeader alone sends nothing.
func (w *countingWriter) start() {
	if !w.hasStarted.Load() && w.ctx.Err() == nil {
		w.status.CompareAndSwap(0, http.StatusOK)
		w.hasStarted.Store(true)
	}
}

func (w *countingWriter) WriteHeader(status int) {
	if status >= http.StatusOK {
		w.status.CompareAndSwap(0, int64(status))
	}
	w.ResponseWriter.WriteHeader(status)
}

func (w *countingWriter) Write(data []byte) (int, error) {
	w.start()
	return w.ResponseWriter.Write(data)
}

// ReadFrom keeps sendfile. The first byte goes through Write, because the source may fail or hang before it.
func (w *countingWriter) ReadFrom(source io.Reader) (int64, error) {
	first, err := io.Copy(struct{ io.Writer }{w}, io.LimitReader(source, 1))
	if first == 0 || err != nil {
		return first, err
	}
	rest, err := io.Copy(w.ResponseWriter, source)
	return first + rest, err
}

func (w *countingWriter) Flush() { _ = w.FlushError() }

func (w *countingWriter) FlushError() error {
	w.start()
	return http.NewResponseController(w.ResponseWriter).Flush()
}

func (w *countingWriter) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	conn, buffer, err := http.NewResponseController(w.ResponseWriter).Hijack()
	if err == nil {
		w.finish(w.httpResult())
	}
	return conn, buffer, err
}

// CloseNotify serves frameworks that assert this deprecated interface without a check.
func (w *countingWriter) CloseNotify() <-chan bool {
	if notifier, ok := w.ResponseWriter.(http.CloseNotifier); ok {
		return notifier.CloseNotify()
	}
	return nil
}

// Unwrap serves [http.ResponseController].
func (w *countingWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
