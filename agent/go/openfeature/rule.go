package konorprovider

import (
	"encoding/json"
	"errors"
	"math"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"github.com/diegoholiveira/jsonlogic/v3"
	"github.com/open-feature/flagd/core/pkg/evaluator"
	"github.com/open-feature/flagd/core/pkg/logger"
)

const (
	// inSet replaces `in` for a constant list of texts. Its arguments are the operand and the ID of a set.
	inSet = "konorkestra_in_set"
	// inValue replaces every other `in`.
	inValue = "konorkestra_in"
)

var (
	// sets maps an ID to a map[any]bool. The engine accepts only JSON in a rule, so a rule cannot hold its sets.
	sets      sync.Map
	lastSetID atomic.Int64

	errInvalidContext = errors.New("the context is not valid JSON")
)

// registerOperators runs once, because the engine's operators are global. flagd's operators log nothing.
var registerOperators = sync.OnceFunc(func() {
	evaluator.NewResolver(nil, logger.NewLogger(nil, false), nil)
	jsonlogic.AddOperator(inSet, func(values, _ any) any {
		args := values.([]any)
		switch args[0].(type) {
		case string, float64:
			members, _ := sets.Load(args[1])
			return members.(map[any]bool)[args[0]]
		}
		return false
	})
	jsonlogic.AddOperator(inValue, func(values, _ any) any {
		args := values.([]any)
		if text, ok := args[1].(string); ok {
			return strings.Contains(text, args[0].(string))
		}
		items, _ := args[1].([]any)
		return slices.ContainsFunc(items, func(item any) bool { return matches(item, args[0]) })
	})
})

// matches takes an item that is a list as a range of numbers. The engine turns a panic into the rule's error.
func matches(item, value any) bool {
	if bounds, ok := item.([]any); ok {
		low, high := bounds[0], bounds[1]
		return numberOf(value, 0) >= numberOf(low, 0) && numberOf(value, 0) <= numberOf(high, 0)
	}
	if number, ok := value.(float64); ok {
		// In the engine, text that is not numeric is 0, so the attribute 0 is in [de, fr]. NaN matches nothing.
		return numberOf(item, math.NaN()) == number
	}
	return item == value
}

// numberOf converts a number or a text. It returns otherwise for text that is not numeric.
func numberOf(value any, otherwise float64) float64 {
	text, ok := value.(string)
	if !ok {
		return value.(float64)
	}
	number, err := strconv.ParseFloat(text, 64)
	if errors.Is(err, strconv.ErrSyntax) {
		return otherwise
	}
	return number
}

// rule is a targeting rule in the parsed form of flagd's JsonLogic engine.
type rule struct {
	flagKey string
	logic   any
}

func compileRule(flagKey string, text []byte) (*rule, error) {
	registerOperators()
	compiled := &rule{flagKey: flagKey}
	err := json.Unmarshal(text, &compiled.logic)
	compiled.useSets(compiled.logic)
	return compiled, err
}

// useSets rewrites the logic in place. It skips what the engine takes as data: a map with several keys, and a
// written list that an operator iterates over.
func (r *rule) useSets(logic any) {
	switch logic := logic.(type) {
	case []any:
		for _, item := range logic {
			r.useSets(item)
		}
	case map[string]any:
		if len(logic) != 1 {
			return
		}
		for operator, given := range logic {
			if args, ok := given.([]any); ok && len(args) > 0 && iterates(operator) {
				if _, isWritten := args[0].([]any); isWritten {
					given = args[1:]
				}
			}
			r.useSets(given)
		}
		if args, _ := logic["in"].([]any); len(args) == 2 {
			delete(logic, "in")
			if members := setOf(args[1]); members == nil {
				logic[inValue] = args
			} else {
				id := float64(lastSetID.Add(1))
				sets.Store(id, members)
				runtime.AddCleanup(r, func(id float64) { sets.Delete(id) }, id)
				logic[inSet] = []any{args[0], id}
			}
		}
	}
}

func iterates(operator string) bool {
	switch operator {
	case "map", "filter", "reduce", "all", "none", "some":
		return true
	}
	return false
}

// setOf returns nil unless the value is a list of texts. A number matches each text that spells it.
func setOf(value any) map[any]bool {
	items, ok := value.([]any)
	if !ok {
		return nil
	}
	members := make(map[any]bool, len(items))
	for _, item := range items {
		text, ok := item.(string)
		if !ok {
			return nil
		}
		members[text] = true
		if number := numberOf(text, math.NaN()); !math.IsNaN(number) {
			members[number] = true
		}
	}
	return members
}

// variant returns the variant that flagd selects for the attributes, unless the rule's result is null.
func (r *rule) variant(attributes map[string]any) (name string, isMatch bool, err error) {
	data := make(map[string]any, len(attributes)+1)
	for key, value := range attributes {
		if data[key], err = asJSON(value); err != nil {
			return "", false, errInvalidContext
		}
	}
	data["$flagd"] = map[string]any{"flagKey": r.flagKey, "timestamp": float64(time.Now().Unix())}
	result, err := jsonlogic.ApplyInterface(r.logic, data)
	// The rule's sets are deleted once it is unreachable.
	runtime.KeepAlive(r)
	if err != nil || result == nil {
		return "", false, err
	}
	text, err := json.Marshal(result)
	return strings.ReplaceAll(string(text), `"`, ""), true, err
}

// asJSON returns an attribute as flagd receives it in JSON.
func asJSON(value any) (any, error) {
	switch typed := value.(type) {
	case nil, bool:
		return value, nil
	case int:
		return float64(typed), nil
	case string:
		if utf8.ValidString(typed) {
			return value, nil
		}
	}
	text, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	var decoded any
	err = json.Unmarshal(text, &decoded)
	return decoded, err
}
