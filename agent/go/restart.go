package konorkestra

import (
	"cmp"
	"maps"
	"slices"
	"sync"
)

const restartKeysMax = 100

// RequireRestart names keys whose new values the process will use only after a restart. Call it before the
// listener returns. It ignores unchanged keys. A key stays listed until it has the value in use again.
func (c Change) RequireRestart(keys ...string) {
	if c.Previous != nil && c.Previous.restarts != nil {
		c.Previous.restarts.add(keys, c.Previous)
	}
}

// restartKeys tracks the keys whose served value differs from the one that the process uses.
type restartKeys struct {
	mu    sync.Mutex
	inUse map[string]usedValue
	// accepted is the last accepted snapshot, while the listeners reject its successors.
	accepted *Snapshot
	keys     []string
}

type usedValue struct {
	value any
	found bool
}

func (r *restartKeys) add(keys []string, previous *Snapshot) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.inUse == nil {
		r.inUse = map[string]usedValue{}
	}
	for _, key := range keys {
		if _, isListed := r.inUse[key]; !isListed {
			value, found := cmp.Or(r.accepted, previous).values.get(key)
			r.inUse[key] = usedValue{value, found}
		}
	}
}

// finish records the result of a change. An accepted one drops each key that has its value in use again.
func (r *restartKeys) finish(previous, next *Snapshot, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err != nil {
		r.accepted = cmp.Or(r.accepted, previous)
		return
	}
	r.accepted = nil
	maps.DeleteFunc(r.inUse, func(key string, used usedValue) bool {
		value, found := next.values.get(key)
		return found == used.found && (!found || equal(used.value, value))
	})
	r.keys = slices.Sorted(maps.Keys(r.inUse))[:min(len(r.inUse), restartKeysMax)]
}

// list returns the keys as of the last accepted change, sorted.
func (r *restartKeys) list() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.keys
}
