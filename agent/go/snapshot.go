package konorkestra

import (
	"fmt"
	"iter"
	"log/slog"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
	"unicode"
)

// Snapshot is the immutable content of one revision. Its typed reads return the fallback if the key is
// missing or the value has another type. The client logs a wrong type once for each key.
type Snapshot struct {
	group, digest        string
	revision, activation int64
	stale                bool
	values               layered
	warnings             *keyWarnings
	// restarts is set in the Previous of a listener's Change. A field of Change would break unkeyed literals.
	restarts *restartKeys
}

// Group returns the name of the group.
func (s *Snapshot) Group() string { return s.group }

// Revision returns the group's revision number, which decreases when a node returns to the committed revision.
func (s *Snapshot) Revision() int64 { return s.revision }

// Activation increases whenever the node serves other values. It is 0 until the first values arrive.
func (s *Snapshot) Activation() int64 { return s.activation }

// Stale reports whether the values may be out of date.
func (s *Snapshot) Stale() bool { return s.stale }

// String names the revision without its values, which may be secret.
func (s *Snapshot) String() string { return fmt.Sprintf("%s revision %d", s.group, s.revision) }

// Get returns nil, a bool, an int64, a float64, a string, a []byte, a []any or a [*Map]. The slices are
// shared, so the caller must not modify them.
func (s *Snapshot) Get(key string) (any, bool) {
	return s.values.get(key)
}

// All iterates over the entries, sorted by key.
func (s *Snapshot) All() iter.Seq2[string, any] {
	values := s.values.merged()
	return (&Map{keys: slices.Sorted(maps.Keys(values)), values: values}).All()
}

// Bool returns a boolean.
func (s *Snapshot) Bool(key string, fallback bool) bool { return read(s, key, fallback, as[bool]) }

// Int returns an integer.
func (s *Snapshot) Int(key string, fallback int) int { return read(s, key, fallback, asInt) }

// Float returns any number.
func (s *Snapshot) Float(key string, fallback float64) float64 {
	return read(s, key, fallback, asFloat)
}

// Text returns a string.
func (s *Snapshot) Text(key, fallback string) string { return read(s, key, fallback, as[string]) }

// Duration returns a duration that is written as for [time.ParseDuration], or with days, like 2d12h.
func (s *Snapshot) Duration(key string, fallback time.Duration) time.Duration {
	return read(s, key, fallback, asDuration)
}

func read[T any](s *Snapshot, key string, fallback T, convert func(any) (T, bool)) T {
	value, found := s.values.get(key)
	if !found {
		return fallback
	}
	if converted, ok := convert(value); ok {
		return converted
	}
	s.warnings.warnOnce("the value has the wrong type, so the default is used", key, "")
	return fallback
}

func as[T any](value any) (T, bool) {
	typed, ok := value.(T)
	return typed, ok
}

func asInt(value any) (int, bool) {
	number, ok := value.(int64)
	return int(number), ok && int64(int(number)) == number
}

func asFloat(value any) (float64, bool) {
	if number, ok := value.(int64); ok {
		return float64(number), true
	}
	return as[float64](value)
}

var durationUnits = []string{"ns", "us", "\u00b5s", "\u03bcs", "ms", "s", "m", "h", "d"}

// asDuration adds days to time.ParseDuration. It checks the syntax first, so that it does not allocate an error.
func asDuration(value any) (time.Duration, bool) {
	text, _ := value.(string)
	sign := time.Duration(1)
	if rest, isNegative := strings.CutPrefix(text, "-"); isNegative {
		sign, text = -1, rest
	} else {
		text = strings.TrimPrefix(text, "+")
	}
	if text == "0" || value == int64(0) {
		return 0, true
	}
	for sum := time.Duration(0); ; {
		afterNumber := strings.TrimLeft(text, "0123456789.")
		rest := strings.TrimLeftFunc(afterNumber, unicode.IsLetter)
		digits, unit := text[:len(text)-len(afterNumber)], afterNumber[:len(afterNumber)-len(rest)]
		if !slices.Contains(durationUnits, unit) || digits == "" || digits == "." || strings.Count(digits, ".") > 1 {
			return 0, false
		}
		part, ok := durationPart(text[:len(text)-len(rest)])
		if sum += part; !ok || sum < 0 {
			return 0, false
		}
		if text = rest; text == "" {
			return sign * sum, true
		}
	}
}

// durationPart parses one number with its unit.
func durationPart(text string) (time.Duration, bool) {
	if digits, isDays := strings.CutSuffix(text, "d"); isDays {
		days, err := strconv.ParseFloat(digits, 64)
		part := math.Round(days * float64(24*time.Hour))
		return time.Duration(part), err == nil && part < math.MaxInt64
	}
	part, err := time.ParseDuration(text)
	return part, err == nil
}

// keyWarnings copies its set on each addition, so that reads need no lock.
type keyWarnings struct {
	logger *slog.Logger
	logged atomic.Pointer[map[[2]string]bool]
}

// warnOnce logs one message for each key and field. A typed read has no field.
func (w *keyWarnings) warnOnce(message, key, field string) {
	known := w.logged.Load()
	if known != nil && (*known)[[2]string{key, field}] {
		return
	}
	next := map[[2]string]bool{{strings.Clone(key), field}: true}
	if known != nil {
		maps.Copy(next, *known)
	}
	if !w.logged.CompareAndSwap(known, &next) {
		return
	}
	logger := w.logger
	if field != "" {
		logger = logger.With("field", field)
	}
	logger.Warn(message, "key", strings.Clone(key))
}
