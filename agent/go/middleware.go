package konorkestra

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
)

// The successes of probes and scrapes would hide the failures of real requests.
var (
	probeAgents = []string{
		"kube-probe/", "ELB-HealthChecker/", "GoogleHC/", "Consul Health Check", "Envoy/HC", "Prometheus/", "konor",
	}
	probePaths = []string{"/live", "/ready", "/ping"}
	probeTrees = []string{
		"/health", "/healthz", "/healthcheck", "/livez", "/readyz", "/metrics", "/actuator", "/-/healthy", "/-/ready",
	}
)

// Middleware counts the requests of a handler, for a policy that watches requests. A request fails if its status
// is 500 or more, if the handler panics, or if the client leaves before the response starts.
//
// It skips probes, the usual health and metrics paths, and ignorePaths with the paths below them.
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
		}
		// A hung handler may never return.
		stop := context.AfterFunc(counted.ctx, counted.finishAbandoned)
		hasReturned := false
		defer func() {
			if stop(); counted.ctx.Err() != nil {
				counted.finishAbandoned()
			} else {
				counted.finish(hasReturned)
			}
		}()
		next.ServeHTTP(counted, r)
		hasReturned = true
	})
}

func isIgnored(r *http.Request, trees []string) bool {
	for _, tree := range trees {
		if rest, found := strings.CutPrefix(r.URL.Path, tree); found && (rest == "" || rest[0] == '/') {
			return true
		}
	}
	agent := r.UserAgent()
	return slices.Contains(probePaths, r.URL.Path) ||
		slices.ContainsFunc(probeAgents, func(prefix string) bool { return strings.HasPrefix(agent, prefix) })
}

// countingWriter observes one response, and counts it once.
type countingWriter struct {
	http.ResponseWriter
	ctx                   context.Context
	transport             transport
	revision              int64
	status                atomic.Int64
	hasStarted, isCounted atomic.Bool
}

func (w *countingWriter) finish(hasResponded bool) {
	if !w.isCounted.Swap(true) {
		w.transport.countRequest(w.revision, hasResponded && w.status.Load() < http.StatusInternalServerError)
	}
}

func (w *countingWriter) finishAbandoned() { w.finish(w.hasStarted.Load()) }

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
		w.finish(true)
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
