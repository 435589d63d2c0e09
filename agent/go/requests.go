package konorkestra

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const countedRevisionsMax = 8

// The buckets follow "Durations" in docs/reference/socket-protocol.md.
const (
	bucketsPerDoubling = 4
	durationBuckets    = 72
)

// untimed stands for a request without a duration.
const untimed time.Duration = -1

// A crawler's paths must leave room for templates, and its refusals for the paths of real routes.
const (
	routesMax       = 256
	pathsMax        = 192
	refusedPathsMax = 64
)

// CountRequest counts one request of the current revision, for a policy that watches requests. It never waits
// for the agent. For HTTP servers, use [Client.Middleware].
func (c *Client) CountRequest(ok bool) { c.CountTimedRequest(ok, untimed) }

// CountTimedRequest is like [Client.CountRequest], and also reports how long a success took, for the policy option
// onSlow. A negative duration is ignored.
func (c *Client) CountTimedRequest(ok bool, duration time.Duration) {
	if c.transport.isCounting() {
		revision := c.Snapshot().revision
		c.transport.countRequest(revision, originManual, resultOf(ok))
		if ok && duration >= 0 {
			c.transport.timeSuccess(revision, originManual, duration)
		}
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
	// timed has the number of timed successes, and durations has those in each bucket.
	timed     [originManual + 1]uint64
	durations [originManual + 1][durationBuckets]uint64
}

// merged takes the larger of the gRPC and the manual count. A program may call CountRequest for its gRPC calls, or
// for other work. This neither doubles a call nor hides the errors of either.
func (r *revisionRequests) merged(atLeast requestResult) uint32 {
	counts := r.atLeast[atLeast]
	return uint32(min(counts[originHTTP]+max(counts[originGRPC], counts[originManual]), math.MaxUint32))
}

// mergedDurations must not double a call that the program also timed. It omits trailing zeros.
func (r *revisionRequests) mergedDurations() []uint32 {
	calls := originGRPC
	if r.timed[originManual] > r.timed[originGRPC] {
		calls = originManual
	}
	merged, length := make([]uint32, durationBuckets), 0
	for bucket := range merged {
		if count := r.durations[originHTTP][bucket] + r.durations[calls][bucket]; count > 0 {
			merged[bucket], length = uint32(min(count, math.MaxUint32)), bucket+1
		}
	}
	return merged[:length]
}

func bucketOf(duration time.Duration) int {
	ms := max(1, float64(duration)/float64(time.Millisecond))
	return min(durationBuckets-1, int(math.Ceil(bucketsPerDoubling*math.Log2(ms))))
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
	Routes    []routeCount `cbor:"routes,omitempty"`
	Durations []uint32     `cbor:"durations,omitempty"`
}

// requestCounts holds the requests of each revision since the agent last asked.
type requestCounts struct {
	counting atomic.Bool
	// countingRoutes is set once the agent has asked for routes. An older one never does.
	countingRoutes atomic.Bool
	// countingDurations is the same for durations.
	countingDurations atomic.Bool
	mu                sync.Mutex
	counts            []*revisionRequests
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

// timeSuccess adds the duration of a request that countRequest has counted.
func (r *requestCounts) timeSuccess(revision int64, origin requestOrigin, duration time.Duration) {
	bucket := bucketOf(duration)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.countingDurations.Load() {
		counts := r.countsOf(revision)
		counts.timed[origin]++
		counts.durations[origin][bucket]++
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
	at := slices.IndexFunc(r.counts, func(count *revisionRequests) bool { return count.revision == revision })
	if at < 0 {
		if len(r.counts) == countedRevisionsMax {
			r.counts = slices.Delete(r.counts, 0, 1)
		}
		at = len(r.counts)
		r.counts = append(r.counts, &revisionRequests{revision: revision, routes: map[routeName]tally{}})
	}
	return r.counts[at]
}

// takeCounts returns the counts and resets them. The result is never nil, which CBOR would encode as null.
func (r *requestCounts) takeCounts(keepCounting bool) []requestCount {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.counting.Store(keepCounting)
	if !keepCounting {
		r.countingRoutes.Store(false)
		r.countingDurations.Store(false)
	}
	taken := make([]requestCount, len(r.counts))
	for at, count := range r.counts {
		failed := count.merged(requestFailed)
		taken[at].Revision = count.revision
		taken[at].tally = tally{count.merged(requestSucceeded), failed, count.merged(requestRefused) - failed}
		taken[at].Durations = count.mergedDurations()
		for name, route := range count.routes {
			taken[at].Routes = append(taken[at].Routes, routeCount{name, route})
		}
	}
	r.counts = nil
	return taken
}
