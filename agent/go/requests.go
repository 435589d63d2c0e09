package konorkestra

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"
)

const countedRevisionsMax = 8

// CountRequest counts one request of the current revision, for a policy that watches requests. It never waits
// for the agent. For HTTP servers, use [Client.Middleware].
func (c *Client) CountRequest(ok bool) {
	if !c.transport.isCounting() {
		return
	}
	result := requestFailed
	if ok {
		result = requestSucceeded
	}
	c.transport.countRequest(c.Snapshot().revision, originManual, result)
}

// requestResult is ordered from best to worst.
type requestResult int

const (
	requestSucceeded requestResult = iota
	requestRefused
	requestFailed
)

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
}

// merged takes the larger of the gRPC and the manual count. A program may call CountRequest for its gRPC calls, or
// for other work. This neither doubles a call nor hides the errors of either.
func (r revisionRequests) merged(atLeast requestResult) uint32 {
	counts := r.atLeast[atLeast]
	return uint32(min(counts[originHTTP]+max(counts[originGRPC], counts[originManual]), math.MaxUint32))
}

type requestCount struct {
	Revision int64  `cbor:"revision"`
	Total    uint32 `cbor:"total"`
	Failed   uint32 `cbor:"failed"`
	Refused  uint32 `cbor:"refused,omitempty"`
}

// requestCounts holds the requests of each revision since the agent last asked.
type requestCounts struct {
	counting atomic.Bool
	mu       sync.Mutex
	counts   []revisionRequests
}

func (r *requestCounts) isCounting() bool { return r.counting.Load() }

func (r *requestCounts) countRequest(revision int64, origin requestOrigin, result requestResult) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.isCounting() {
		return
	}
	at := slices.IndexFunc(r.counts, func(count revisionRequests) bool { return count.revision == revision })
	if at < 0 {
		if len(r.counts) == countedRevisionsMax {
			r.counts = slices.Delete(r.counts, 0, 1)
		}
		at = len(r.counts)
		r.counts = append(r.counts, revisionRequests{revision: revision})
	}
	for level := range result + 1 {
		r.counts[at].atLeast[level][origin]++
	}
}

// takeCounts returns the counts and resets them. The result is never nil, which CBOR would encode as null.
func (r *requestCounts) takeCounts(keepCounting bool) []requestCount {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.counting.Store(keepCounting)
	taken := make([]requestCount, len(r.counts))
	for at, count := range r.counts {
		failed := count.merged(requestFailed)
		taken[at] = requestCount{count.revision, count.merged(requestSucceeded), failed, count.merged(requestRefused) - failed}
	}
	r.counts = r.counts[:0]
	return taken
}
