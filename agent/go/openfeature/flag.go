package konorprovider

import (
	"encoding/json"
	"errors"
	"fmt"
	"sync"

	"github.com/open-feature/flagd/core/pkg/evaluator"
	"github.com/open-feature/flagd/core/pkg/model"
	"github.com/open-feature/go-sdk/openfeature"

	konorkestra "konorkestra/sdk"
)

const flagKey = "$flag"

// flag is a compiled $flag entry.
type flag struct {
	entry *konorkestra.Map
	model model.Flag
	// variants has the SDK's types, whereas the model has those of JSON.
	variants *konorkestra.Map
	// rule is nil for a flag without targeting.
	rule *rule
	err  error
}

const incompatibleLibrary = "this version of github.com/open-feature/flagd/core would select other users: use v0.19.3"

// isCompatible reports whether the library puts a known user into flagd's bucket, which is one of a million.
// Go selects the highest version that any dependency of the application requires.
var isCompatible = sync.OnceValue(func() bool {
	probe, _ := compileRule("probe", []byte(`{"fractional": [["miss", 926320], ["hit", 1], ["miss", 73679]]}`))
	variant, _, _ := probe.variant(map[string]any{"targetingKey": "zoë"})
	return variant == "hit"
})

func (f *flag) parse(key string, definition any) error {
	fields, ok := definition.(*konorkestra.Map)
	if !ok {
		return errors.New("the definition is not a map")
	}
	variants, _ := fields.Get("variants")
	if f.variants, ok = variants.(*konorkestra.Map); !ok {
		return errors.New("variants is not a map")
	}
	text, err := json.Marshal(fields)
	if err != nil || json.Unmarshal(text, &f.model) != nil {
		return errors.New("a field of the definition has the wrong type")
	}
	if metadata, _ := fields.Get("metadata"); metadata != nil {
		f.model.Metadata, _ = konorkestra.Plain(metadata).(map[string]any)
	}
	if f.model.State != "ENABLED" && f.model.State != evaluator.Disabled {
		return errors.New("state is neither ENABLED nor DISABLED")
	}
	if _, found := f.variants.Get(f.model.DefaultVariant); !found && f.model.DefaultVariant != "" {
		return errors.New("defaultVariant is not one of the variants")
	}
	if f.model.Targeting != nil && string(f.model.Targeting) != "{}" {
		f.rule, err = compileRule(key, f.model.Targeting)
	}
	return err
}

// evaluate returns no variant if the caller's default applies. The metadata is never nil.
func (f *flag) evaluate(attributes map[string]any) (value any, detail openfeature.ProviderResolutionDetail) {
	detail.Reason, detail.FlagMetadata = openfeature.ErrorReason, openfeature.FlagMetadata{}
	if !isCompatible() {
		detail.ResolutionError = openfeature.NewGeneralResolutionError(incompatibleLibrary)
		return nil, detail
	}
	if f.err != nil {
		detail.ResolutionError = openfeature.NewParseErrorResolutionError(fmt.Sprintf("invalid flag: %v", f.err))
		return nil, detail
	}
	for name, item := range f.model.Metadata {
		if item != nil {
			detail.FlagMetadata[name] = item
		}
	}
	if f.model.State == evaluator.Disabled {
		detail.Reason = openfeature.DisabledReason
		return nil, detail
	}
	variant, reason := f.model.DefaultVariant, openfeature.StaticReason
	if f.rule != nil {
		match, isMatch, err := f.rule.variant(attributes)
		switch {
		case errors.Is(err, errInvalidContext):
			detail.ResolutionError = openfeature.NewInvalidContextResolutionError(err.Error())
			return nil, detail
		case err != nil:
			detail.ResolutionError = openfeature.NewParseErrorResolutionError(
				"the targeting rule failed: it is invalid, or an attribute is missing or has another type")
			return nil, detail
		case isMatch:
			variant, reason = match, openfeature.TargetingMatchReason
		default:
			reason = openfeature.DefaultReason
		}
	}
	value, found := f.variants.Get(variant)
	switch {
	case variant == "" && reason != openfeature.TargetingMatchReason:
		detail.Reason = openfeature.DefaultReason
	case !found:
		detail.ResolutionError = openfeature.NewGeneralResolutionError("the targeting rule returned no known variant")
	case value == nil:
		detail.ResolutionError = openfeature.NewTypeMismatchResolutionError("the variant has no value")
	default:
		detail.Reason, detail.Variant = reason, variant
	}
	return value, detail
}
