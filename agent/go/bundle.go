package konorkestra

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"maps"
	"slices"
)

// orderKey is the entry in which a canonical bundle records the written order of its maps.
const orderKey = "$order"

// bundle is the verified content of one generation, and the base of the next delta.
type bundle struct {
	digest string
	// bytes is nil if an older agent sent only the values.
	bytes []byte
	// entries are as decoded, with sorted maps and with orderKey.
	entries map[string]any
	values  map[string]any
}

var errDigest = errors.New("the bundle does not match its digest")

func digestOf(bytes []byte) string {
	sum := sha256.Sum256(bytes)
	return hex.EncodeToString(sum[:])
}

func decodeBundle(bytes []byte, digest string) (*bundle, error) {
	if digestOf(bytes) != digest {
		return nil, errDigest
	}
	entries, err := decodeEntries(bytes)
	if err != nil {
		return nil, err
	}
	return newBundle(digest, bytes, entries), nil
}

func newBundle(digest string, bytes []byte, entries map[string]any) *bundle {
	values := entries
	if orders, ok := entries[orderKey].(*Map); ok {
		values = maps.Clone(entries)
		delete(values, orderKey)
		for key, order := range orders.All() {
			if value, found := values[key]; found {
				values[key] = ordered(value, order)
			}
		}
	}
	return &bundle{digest: digest, bytes: bytes, entries: entries, values: values}
}

// bundleIn returns the bundle that a state announces, or nil if it must be fetched. kept may be nil.
func bundleIn(state *state, kept *bundle) *bundle {
	switch {
	case kept != nil && kept.digest == state.Digest:
		return kept
	case state.Bundle != nil:
		if decoded, err := decodeBundle(state.Bundle, state.Digest); err == nil {
			return decoded
		}
	case state.Delta != nil && kept != nil:
		if delta, err := decodeEntries(state.Delta); err == nil && delta["base"] == kept.digest {
			steps, _ := delta["steps"].([]any)
			return kept.patched(steps, state.Digest)
		}
	case state.Values != nil:
		if entries, err := decodeEntries(state.Values); err == nil {
			return newBundle(state.Digest, nil, entries)
		}
	}
	return nil
}

// patched decodes only the edited entries. It returns nil if the steps do not lead to the digest.
func (b *bundle) patched(steps []any, digest string) *bundle {
	if len(steps)%3 != 0 {
		return nil
	}
	rest, next := b.bytes, make([]byte, 0, len(b.bytes))
	skipped, inserted := []byte{indefiniteMap}, []byte{indefiniteMap}
	for at := 0; at < len(steps); at += 3 {
		keep, isKeep := index(steps[at], len(rest)+1)
		skip, isSkip := index(steps[at+1], len(rest)-keep+1)
		insert, isInsert := steps[at+2].([]byte)
		if !isKeep || !isSkip || !isInsert {
			return nil
		}
		next = append(append(next, rest[:keep]...), insert...)
		// The first step replaces the head of the map.
		if at > 0 {
			skipped = append(skipped, rest[keep:keep+skip]...)
			inserted = append(inserted, insert...)
		}
		rest = rest[keep+skip:]
	}
	if next = append(next, rest...); digestOf(next) != digest {
		return nil
	}
	removed, removedErr := decodeEntries(append(skipped, breakCode))
	added, addedErr := decodeEntries(append(inserted, breakCode))
	if removedErr != nil || addedErr != nil {
		return nil
	}
	entries := maps.Clone(b.entries)
	for key := range removed {
		delete(entries, key)
	}
	maps.Copy(entries, added)
	return newBundle(digest, next, entries)
}

// index returns the value if it is an integer from 0 to size-1.
func index(value any, size int) (int, bool) {
	number, ok := asInt(value)
	if !ok || number < 0 || number >= size {
		return 0, false
	}
	return number, true
}

// ordered returns a canonical value in its written order. It ignores an order that does not fit the value.
func ordered(value, order any) any {
	parts, _ := order.([]any)
	if len(parts) == 0 {
		return value
	}
	switch value := value.(type) {
	case []any:
		items := slices.Clone(value)
		for at := 1; at+1 < len(parts); at += 2 {
			if position, ok := index(parts[at], len(items)); ok {
				items[position] = ordered(items[position], parts[at+1])
			}
		}
		return items
	case *Map:
		members := maps.Clone(value.values)
		for at := 1; at+1 < len(parts); at += 2 {
			if position, ok := index(parts[at], len(value.keys)); ok {
				key := value.keys[position]
				members[key] = ordered(members[key], parts[at+1])
			}
		}
		return &Map{keys: permuted(value.keys, parts[0]), values: members}
	}
	return value
}

func permuted(keys []string, order any) []string {
	positions, _ := order.([]any)
	if len(positions) != len(keys) {
		return keys
	}
	written, seen := make([]string, len(keys)), make([]bool, len(keys))
	for at := range positions {
		position, ok := index(positions[at], len(keys))
		if !ok || seen[position] {
			return keys
		}
		written[at], seen[position] = keys[position], true
	}
	return written
}
