package konorkestra

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"
)

const countedRevisionsMax = 8

// A crawler's paths must leave room for templates, and its refusals for the paths of real routes.
const (
	routesMax       = 256
	pathsMax        = 192
	refusedPathsMax = 64
)

// CountRequest counts one request of the current revision, for a policy that watches requests. It never waits
// for the agent. For HTTP servers, use [Client.Middleware].
func (c *Client) CountRequest(ok bool) {
	if c.transport.isCounting() {
		c.transport.countRequest(c.Snapshot().revision, originManual, resultOf(ok))
	}
}

// CountRoute counts work such as an outgoing call as a route of its own, and not in the process's total. Central
// sees the name, so it must contain no ID. An empty name counts like [Client.CountRequest].
func (c *Client) CountRoute(name string, ok bool) {
	if name == "" {
		c.CountRequest(ok)
	} else if c.transport.isCountingRoutes() {
		c.transport.countRoute(c.Snapshot().revision, givenRoute(name), resultOf(ok))
	}
}

// requestResult is ordered from best to worst.
type requestResult int

const (
	requestSucceeded requestResult = iota
	requestRefused
	requestFailed
)

func resultOf(ok bool) requestResult {
	if ok {
		return requestSucceeded
	}
	return requestFailed
}

type requestOrigin int

const (
	originHTTP requestOrigin = iota
	originGRPC
	originManual
)

type revisionRequests struct {
	revision int64
	// atLeast has the number of requests with each result or a worse one.
	atLeast [requestFailed + 1][originManual + 1]uint64
	routes  map[routeName]tally
}

// merged takes the larger of the gRPC and the manual count. A program may call CountRequest for its gRPC calls, or
// for other work. This neither doubles a call nor hides the errors of either.
func (r revisionRequests) merged(atLeast requestResult) uint32 {
	counts := r.atLeast[atLeast]
	return uint32(min(counts[originHTTP]+max(counts[originGRPC], counts[originManual]), math.MaxUint32))
}

type tally struct {
	Total   uint32 `cbor:"total"`
	Failed  uint32 `cbor:"failed"`
	Refused uint32 `cbor:"refused,omitempty"`
}

type routeCount struct {
	routeName
	tally
}

type requestCount struct {
	Revision int64 `cbor:"revision"`
	tally
	Routes []routeCount `cbor:"routes,omitempty"`
}

// requestCounts holds the requests of each revision since the agent last asked.
type requestCounts struct {
	counting atomic.Bool
	// countingRoutes is set once the agent has asked for routes. An older one never does.
	countingRoutes atomic.Bool
	mu             sync.Mutex
	counts         []revisionRequests
}

func (r *requestCounts) isCounting() bool { return r.counting.Load() }

func (r *requestCounts) countRequest(revision int64, origin requestOrigin, result requestResult) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.isCounting() {
		return
	}
	counts := r.countsOf(revision)
	for level := range result + 1 {
		counts.atLeast[level][origin]++
	}
}

func (r *requestCounts) isCountingRoutes() bool { return r.countingRoutes.Load() }

// countRoute does not add the request to the process's total.
func (r *requestCounts) countRoute(revision int64, name routeName, result requestResult) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.isCountingRoutes() {
		return
	}
	room := routesMax
	if name.Path != "" && result == requestRefused {
		room = refusedPathsMax
	} else if name.Path != "" {
		room = pathsMax
	}
	routes := r.countsOf(revision).routes
	count, isKnown := routes[name]
	if !isKnown && len(routes) >= room || count.Total == math.MaxUint32 {
		return
	}
	count.Total++
	switch result {
	case requestFailed:
		count.Failed++
	case requestRefused:
		count.Refused++
	}
	routes[name] = count
}

// countsOf needs the lock.
func (r *requestCounts) countsOf(revision int64) *revisionRequests {
	at := slices.IndexFunc(r.counts, func(count revisionRequests) bool { return count.revision == revision })
	if at < 0 {
		if len(r.counts) == countedRevisionsMax {
			r.counts = slices.Delete(r.counts, 0, 1)
		}
		at = len(r.counts)
		r.counts = append(r.counts, revisionRequests{revision: revision, routes: map[routeName]tally{}})
	}
	return &r.counts[at]
}

// takeCounts returns the counts and resets them. The result is never nil, which CBOR would encode as null.
func (r *requestCounts) takeCounts(keepCounting bool) []requestCount {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.counting.Store(keepCounting)
	if !keepCounting {
		r.countingRoutes.Store(false)
	}
	taken := make([]requestCount, len(r.counts))
	for at, count := range r.counts {
		failed := count.merged(requestFailed)
		taken[at].Revision = count.revision
		taken[at].tally = tally{count.merged(requestSucceeded), failed, count.merged(requestRefused) - failed}
		for name, route := range count.routes {
			taken[at].Routes = append(taken[at].Routes, routeCount{name, route})
		}
	}
	r.counts = nil
	return taken
}
