package konorkestra

import (
	"bytes"
	"encoding/json"
	"iter"
	"slices"
)

// Map is an immutable map that keeps the order in which its keys were written.
type Map struct {
	keys   []string
	values map[string]any
}

// Len returns the number of entries.
func (m *Map) Len() int { return len(m.keys) }

// Get returns a value, with the same types as [Snapshot.Get].
func (m *Map) Get(key string) (any, bool) {
	value, ok := m.values[key]
	return value, ok
}

// All iterates over the entries in written order.
func (m *Map) All() iter.Seq2[string, any] {
	return func(yield func(string, any) bool) {
		for _, key := range m.keys {
			if !yield(key, m.values[key]) {
				return
			}
		}
	}
}

// MarshalJSON keeps the written order.
func (m *Map) MarshalJSON() ([]byte, error) {
	members := make([][]byte, 0, len(m.keys))
	for key, value := range m.All() {
		member, err := json.Marshal(map[string]any{key: value})
		if err != nil {
			return nil, err
		}
		members = append(members, member[1:len(member)-1])
	}
	return slices.Concat([]byte("{"), bytes.Join(members, []byte(",")), []byte("}")), nil
}

// Plain returns a deep copy of a value, in which each [*Map] is a map[string]any.
func Plain(value any) any {
	switch value := value.(type) {
	case *Map:
		return mapValues(value.values, Plain)
	case []any:
		return mapItems(value, Plain)
	case []byte:
		return slices.Clone(value)
	}
	return value
}

func mapValues(values map[string]any, convert func(any) any) map[string]any {
	converted := make(map[string]any, len(values))
	for key, value := range values {
		converted[key] = convert(value)
	}
	return converted
}

func mapItems(items []any, convert func(any) any) []any {
	converted := make([]any, len(items))
	for at, item := range items {
		converted[at] = convert(item)
	}
	return converted
}

// equal also compares the order of maps, because order can matter to the application.
func equal(a, b any) bool {
	switch a := a.(type) {
	case *Map:
		b, ok := b.(*Map)
		return ok && (a == b || slices.Equal(a.keys, b.keys) &&
			!slices.ContainsFunc(a.keys, func(key string) bool { return !equal(a.values[key], b.values[key]) }))
	case []any:
		b, ok := b.([]any)
		return ok && slices.EqualFunc(a, b, equal)
	case []byte:
		b, ok := b.([]byte)
		return ok && bytes.Equal(a, b)
	}
	return a == b
}
