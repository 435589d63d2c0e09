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
	if c.transport.isCounting() {
		c.transport.countRequest(c.Snapshot().revision, ok)
	}
}

type requestCount struct {
	Revision int64  `cbor:"revision"`
	Total    uint32 `cbor:"total"`
	Failed   uint32 `cbor:"failed"`
}

// requestCounts holds the requests of each revision since the agent last asked.
type requestCounts struct {
	counting atomic.Bool
	mu       sync.Mutex
	counts   []requestCount
}

func (r *requestCounts) isCounting() bool { return r.counting.Load() }

func (r *requestCounts) countRequest(revision int64, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.isCounting() {
		return
	}
	at := slices.IndexFunc(r.counts, func(count requestCount) bool { return count.Revision == revision })
	if at < 0 {
		if len(r.counts) == countedRevisionsMax {
			r.counts = slices.Delete(r.counts, 0, 1)
		}
		at = len(r.counts)
		r.counts = append(r.counts, requestCount{Revision: revision})
	}
	if count := &r.counts[at]; count.Total < math.MaxUint32 {
		count.Total++
		if !ok {
			count.Failed++
		}
	}
}

// takeCounts returns the counts and resets them. The result is never nil, which CBOR would encode as null.
func (r *requestCounts) takeCounts(keepCounting bool) []requestCount {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.counting.Store(keepCounting)
	taken := append([]requestCount{}, r.counts...)
	r.counts = r.counts[:0]
	return taken
}
