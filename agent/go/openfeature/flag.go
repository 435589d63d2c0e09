package konorprovider

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"

	"github.com/open-feature/flagd/core/pkg/evaluator"
	"github.com/open-feature/flagd/core/pkg/logger"
	"github.com/open-feature/flagd/core/pkg/model"
	"github.com/open-feature/flagd/core/pkg/store"
	"github.com/open-feature/go-sdk/openfeature"
	"go.opentelemetry.io/otel/trace/noop"

	konorkestra "konorkestra/sdk"
)

const flagKey = "$flag"

// flag is a parsed $flag entry.
type flag struct {
	entry *konorkestra.Map
	model model.Flag
	// variants has the SDK's types, whereas the model has those of JSON.
	variants *konorkestra.Map
	err      error
}

// resolver is shared, because flagd registers its operators globally. It logs nothing.
var resolver = sync.OnceValue(func() *evaluator.Resolver {
	created := evaluator.NewResolver(contextStore{}, logger.NewLogger(nil, false), noop.Tracer{})
	return &created
})

const incompatibleLibrary = "this version of github.com/open-feature/flagd/core would select other users: use v0.19.3"

// isCompatible reports whether the library puts a known user into flagd's bucket, which is one of a million.
// Go selects the highest version that any dependency of the application requires.
var isCompatible = sync.OnceValue(func() bool {
	probe := &flag{model: model.Flag{
		Key: "probe", State: "ENABLED", DefaultVariant: "miss", Variants: map[string]any{"hit": true, "miss": false},
		Targeting: json.RawMessage(`{"fractional": [["miss", 926320], ["hit", 1], ["miss", 73679]]}`),
	}}
	ctx := context.WithValue(context.Background(), flagInContext{}, probe)
	return resolver().ResolveAsAnyValue(ctx, "", "probe", map[string]any{"targetingKey": "zoë"}).Variant == "hit"
})

// contextStore gives flagd the flag that the context carries, so an evaluation always matches its snapshot.
// The resolver calls no other method of the store for a single flag.
type contextStore struct{ store.IStore }

type flagInContext struct{}

func (contextStore) Get(ctx context.Context, _ string, _ *store.Selector) (model.Flag, model.Metadata, error) {
	return ctx.Value(flagInContext{}).(*flag).model, model.Metadata{}, nil
}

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
	f.model.Key = key
	if metadata, _ := fields.Get("metadata"); metadata != nil {
		f.model.Metadata, _ = konorkestra.Plain(metadata).(map[string]any)
	}
	if f.model.State != "ENABLED" && f.model.State != evaluator.Disabled {
		return errors.New("state is neither ENABLED nor DISABLED")
	}
	if _, found := f.variants.Get(f.model.DefaultVariant); !found && f.model.DefaultVariant != "" {
		return errors.New("defaultVariant is not one of the variants")
	}
	return nil
}

// evaluate returns no variant if the caller's default applies. The metadata is never nil.
func (f *flag) evaluate(
	ctx context.Context, attributes map[string]any,
) (value any, detail openfeature.ProviderResolutionDetail) {
	detail.Reason, detail.FlagMetadata = openfeature.ErrorReason, openfeature.FlagMetadata{}
	if !isCompatible() {
		detail.ResolutionError = openfeature.NewGeneralResolutionError(incompatibleLibrary)
		return nil, detail
	}
	if f.err != nil {
		detail.ResolutionError = openfeature.NewParseErrorResolutionError(fmt.Sprintf("invalid flag: %v", f.err))
		return nil, detail
	}
	result := resolver().ResolveAsAnyValue(context.WithValue(ctx, flagInContext{}, f), "", f.model.Key, attributes)
	detail.FlagMetadata = openfeature.FlagMetadata(result.Metadata)
	switch {
	case result.Error == nil && result.Reason == model.FallbackReason:
		detail.Reason = openfeature.DefaultReason
	case result.Error == nil:
		detail.Reason, detail.Variant = openfeature.Reason(result.Reason), result.Variant
		value, _ = f.variants.Get(result.Variant)
	case result.Error.Error() == model.ParseErrorCode:
		detail.ResolutionError = openfeature.NewParseErrorResolutionError(
			"the targeting rule failed: it is invalid, or an attribute is missing or has another type")
	case result.Error.Error() == model.TypeMismatchErrorCode:
		detail.ResolutionError = openfeature.NewTypeMismatchResolutionError("the variant has no value")
	case result.Error.Error() == model.GeneralErrorCode:
		detail.ResolutionError = openfeature.NewGeneralResolutionError("the targeting rule returned no known variant")
	default:
		detail.ResolutionError = openfeature.NewInvalidContextResolutionError("the context is not valid JSON")
	}
	return value, detail
}
