package konorkestra

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"time"
)

// TestClient is a client without an agent, for unit tests. Pass its Client to the code under test.
type TestClient struct {
	*Client
	outcomes chan outcome
	// turn lets one Push or Prepare run at a time.
	turn       sync.Mutex
	activation int64
	recorder   recorder
}

// Measurement is one call of [Client.Report].
type Measurement struct {
	Metric string
	Value  float64
}

// NewTestClient returns a client that holds these values. It panics if a value is not valid configuration.
// Go maps have no order, so the keys of a nested map are sorted.
func NewTestClient(values map[string]any) *TestClient {
	t := &TestClient{outcomes: make(chan outcome, queueMax)}
	core := newCore(newSettings("test", "test", nil), func(result outcome) {
		select {
		case t.outcomes <- result:
		default:
		}
	})
	t.Client = &Client{core: core, transport: &t.recorder}
	core.greet(must(t.next(values)), false)
	core.handOver()
	return t
}

// Push validates the values like [TestClient.Prepare]. If they pass, it replaces all values and waits for the
// change listeners. It returns the program's rejection, or nil.
func (t *TestClient) Push(values map[string]any) error { return t.offer(values, phaseApplied) }

// Prepare offers the values to the bindings and the prepare listeners, without activating them. It returns
// the program's rejection, or nil.
func (t *TestClient) Prepare(values map[string]any) error { return t.offer(values, phasePrepare) }

// SetStale marks the values as stale or fresh, as when the agent stops or returns.
func (t *TestClient) SetStale(stale bool) { t.core.setStale(stale) }

// RestartRequired returns the keys that the program will use only after a restart, sorted.
func (t *TestClient) RestartRequired() []string { return slices.Clone(t.core.restarts.list()) }

// Reported returns the valid measurements, oldest first.
func (t *TestClient) Reported() []Measurement {
	t.recorder.mu.Lock()
	defer t.recorder.mu.Unlock()
	return slices.Clone(t.recorder.measurements)
}

// Requests returns whether each counted request succeeded or was refused, oldest first.
func (t *TestClient) Requests() []bool {
	t.recorder.mu.Lock()
	defer t.recorder.mu.Unlock()
	return slices.Clone(t.recorder.requests)
}

// Routes returns the same by route: a name from [Client.CountRoute], or one such as "GET /carts/{id}".
func (t *TestClient) Routes() map[string][]bool {
	t.recorder.mu.Lock()
	defer t.recorder.mu.Unlock()
	routes := map[string][]bool{}
	for _, one := range t.recorder.routes {
		routes[one.name] = append(routes[one.name], one.ok)
	}
	return routes
}

// Unhealthy returns the message of the last [Client.ReportHealth]. It is empty while the program is healthy.
func (t *TestClient) Unhealthy() string {
	t.recorder.mu.Lock()
	defer t.recorder.mu.Unlock()
	return t.recorder.unhealthy
}

func (t *TestClient) offer(values map[string]any, phase string) error {
	t.turn.Lock()
	defer t.turn.Unlock()
	next, err := t.next(values)
	if err != nil {
		return err
	}
	t.core.prepare(next, 0)
	if err := t.await(next); err != nil || phase == phasePrepare {
		return err
	}
	t.core.change(next, 0)
	return t.await(next)
}

func (t *TestClient) await(next *Snapshot) error {
	for {
		select {
		case result := <-t.outcomes:
			if result.activation == next.activation {
				return result.err
			}
		case <-t.core.ctx.Done():
			return ErrClosed
		}
	}
}

// next encodes and decodes the values, so that a test sees the same types as a real program.
func (t *TestClient) next(values map[string]any) (*Snapshot, error) {
	if values == nil {
		values = map[string]any{}
	}
	bytes, err := encoder.Marshal(values)
	if err == nil {
		values, err = decodeEntries(bytes)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInvalidValue, err)
	}
	t.activation++
	return &Snapshot{
		group: "test", digest: digestOf(bytes), revision: t.activation, activation: t.activation,
		values: layered{base: mapValues(values, withIntegers)}, warnings: t.core.warnings,
	}, nil
}

// withIntegers turns 2.0 into 2, as central does.
func withIntegers(value any) any {
	switch value := value.(type) {
	case float64:
		if value == math.Trunc(value) && math.Abs(value) <= safeIntegerMax {
			return int64(value)
		}
	case []any:
		return mapItems(value, withIntegers)
	case *Map:
		return &Map{keys: value.keys, values: mapValues(value.values, withIntegers)}
	}
	return value
}

type recorder struct {
	mu           sync.Mutex
	measurements []Measurement
	unhealthy    string
	requests     []bool
	routes       []recordedRoute
}

type recordedRoute struct {
	name string
	ok   bool
}

func (r *recorder) report(_ int64, metric string, value float64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if isMeasurable(metric, value) {
		r.measurements = append(r.measurements, Measurement{metric, value})
	}
}

func (r *recorder) reportHealth(reason string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.unhealthy = reason
}

func (*recorder) isCounting() bool { return true }

func (r *recorder) countRequest(_ int64, _ requestOrigin, result requestResult) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.requests = append(r.requests, result != requestFailed)
}

func (*recorder) timeSuccess(int64, requestOrigin, time.Duration) {}

func (*recorder) isCountingRoutes() bool { return true }

func (r *recorder) countRoute(_ int64, name routeName, result requestResult) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.routes = append(r.routes, recordedRoute{strings.TrimSpace(name.Route + " " + name.Path), result != requestFailed})
}

func (*recorder) flush() {}
func (*recorder) close() {}
