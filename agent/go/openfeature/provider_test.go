package konorprovider

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"github.com/open-feature/go-sdk/openfeature"

	konorkestra "konorkestra/sdk"
)

func parsed(t *testing.T, text string) (values map[string]any) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &values); err != nil {
		t.Fatal(err)
	}
	return values
}

func start(t *testing.T, text string) (*konorkestra.TestClient, *Provider) {
	konor := konorkestra.NewTestClient(parsed(t, text))
	t.Cleanup(func() { konor.Close() })
	return konor, New(konor.Client)
}

func expect[T any](t *testing.T, result openfeature.GenericResolutionDetail[T], want string) {
	t.Helper()
	got := fmt.Sprintf("%v/%s/%s/%s", result.Value, result.Variant, result.Reason, result.ResolutionDetail().ErrorCode)
	if got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func split(percent int) string {
	return fmt.Sprintf(`{"new-checkout": {"$flag": {"state": "ENABLED", "variants": {"on": true, "off": false},
		"defaultVariant": "off", "targeting": {"fractional": [["on", %d], ["off", %d]]}}}}`, percent, 100-percent)
}

func TestPlainKeys(t *testing.T) {
	konor, p := start(t, `{"on": true, "limit": 5, "ratio": 0.5, "name": "a", "db": {"port": 1}}`)
	ctx := t.Context()
	expect(t, p.BooleanEvaluation(ctx, "on", false, nil), "true//STATIC/")
	expect(t, p.IntEvaluation(ctx, "limit", 1, nil), "5//STATIC/")
	expect(t, p.FloatEvaluation(ctx, "limit", 1, nil), "5//STATIC/")
	expect(t, p.ObjectEvaluation(ctx, "db", nil, nil), "map[port:1]//STATIC/")
	expect(t, p.IntEvaluation(ctx, "ratio", 1, nil), "1//ERROR/TYPE_MISMATCH")
	expect(t, p.ObjectEvaluation(ctx, "name", 1, nil), "1//ERROR/TYPE_MISMATCH")
	expect(t, p.StringEvaluation(ctx, "absent", "x", nil), "x//ERROR/FLAG_NOT_FOUND")
	konor.SetStale(true)
	expect(t, p.StringEvaluation(ctx, "name", "x", nil), "a//STALE/")
}

func TestFlags(t *testing.T) {
	konor, p := start(t, `{
		"tier": {"$flag": {"state": "ENABLED", "variants": {"low": 1, "high": 9}, "defaultVariant": "low",
			"metadata": {"owner": "shop"},
			"targeting": {"if": [{"ends_with": [{"var": "email"}, "@example.com"]}, "high", null]}}},
		"off": {"$flag": {"state": "DISABLED", "variants": {"a": 1}, "defaultVariant": "a"}},
		"open": {"$flag": {"state": "ENABLED", "variants": {"a": 1}, "defaultVariant": null}},
		"astray": {"$flag": {"state": "ENABLED", "variants": {"a": 1}, "targeting": {"if": [true, "b"]}}},
		"broken": {"$flag": {"state": "ENABLED", "variants": {"a": 1}, "defaultVariant": "b"}}}`)
	ctx, staff := t.Context(), map[string]any{"email": "ann@example.com"}
	expect(t, p.IntEvaluation(ctx, "tier", 7, staff), "9/high/TARGETING_MATCH/")
	expect(t, p.IntEvaluation(ctx, "tier", 7, nil), "1/low/DEFAULT/")
	expect(t, p.BooleanEvaluation(ctx, "tier", true, nil), "true//ERROR/TYPE_MISMATCH")
	expect(t, p.IntEvaluation(ctx, "tier", 7, map[string]any{"f": t.Name}), "7//ERROR/INVALID_CONTEXT")
	expect(t, p.IntEvaluation(ctx, "off", 7, nil), "7//DISABLED/")
	expect(t, p.IntEvaluation(ctx, "open", 7, nil), "7//DEFAULT/")
	expect(t, p.IntEvaluation(ctx, "astray", 7, nil), "7//ERROR/GENERAL")
	expect(t, p.IntEvaluation(ctx, "broken", 7, nil), "7//ERROR/PARSE_ERROR")
	metadata := p.IntEvaluation(ctx, "tier", 7, nil).FlagMetadata
	if !reflect.DeepEqual(metadata, openfeature.FlagMetadata{"owner": "shop", "revision": int64(1)}) {
		t.Errorf("metadata is %v", metadata)
	}
	konor.SetStale(true)
	expect(t, p.IntEvaluation(ctx, "tier", 7, staff), "9/high/STALE/")
}

// The providers of the other languages must give these buckets too.
func TestBuckets(t *testing.T) {
	konor, p := start(t, split(0))
	for user, bucket := range map[string]int{"user-1": 49, "user-2": 6, "zoë": 9, "用户-7": 57, "🙂": 92} {
		for percent, want := range map[int]string{bucket: "false/off", bucket + 1: "true/on"} {
			if err := konor.Push(parsed(t, split(percent))); err != nil {
				t.Fatal(err)
			}
			result := p.BooleanEvaluation(t.Context(), "new-checkout", false, map[string]any{"targetingKey": user})
			expect(t, result, want+"/TARGETING_MATCH/")
		}
	}
}

func TestEventsReachOpenFeature(t *testing.T) {
	konor, p := start(t, `{"limit": 1}`)
	if err := openfeature.SetProviderAndWait(p); err != nil {
		t.Fatal(err)
	}
	defer openfeature.Shutdown()
	client, events := openfeature.NewDefaultClient(), make(chan openfeature.EventDetails, 8)
	handler := func(details openfeature.EventDetails) { events <- details }
	client.AddHandler(openfeature.ProviderConfigChange, &handler)
	client.AddHandler(openfeature.ProviderStale, &handler)
	if err := konor.Push(map[string]any{"limit": 2}); err != nil {
		t.Fatal(err)
	}
	if keys := (<-events).FlagChanges; !slices.Equal(keys, []string{"limit"}) {
		t.Errorf("the changed flags are %v", keys)
	}
	konor.SetStale(true)
	if message := (<-events).Message; message != "the values may be out of date" {
		t.Errorf("the message is %q", message)
	}
	if limit := client.Int(t.Context(), "limit", 0, openfeature.EvaluationContext{}); limit != 2 {
		t.Errorf("the limit is %d", limit)
	}
}

func TestNotReadyWithoutAgent(t *testing.T) {
	konor, err := konorkestra.Connect(t.Context(), "shop", "web", konorkestra.WithoutRequire(),
		konorkestra.WithSocket(filepath.Join(t.TempDir(), "none")), konorkestra.WithConnectTimeout(0))
	if err != nil {
		t.Fatal(err)
	}
	defer konor.Close()
	p := New(konor)
	if p.Init(openfeature.EvaluationContext{}) == nil {
		t.Error("Init succeeded without values")
	}
	expect(t, p.IntEvaluation(t.Context(), "limit", 7, nil), "7//ERROR/PROVIDER_NOT_READY")
}

func TestIncompatibleLibrary(t *testing.T) {
	defer func(original func() bool) { isCompatible = original }(isCompatible)
	isCompatible = func() bool { return false }
	_, plain := start(t, `{"limit": 1}`)
	if err := plain.Init(openfeature.EvaluationContext{}); err != nil {
		t.Errorf("Init failed without a flag: %v", err)
	}
	_, p := start(t, split(100))
	if p.Init(openfeature.EvaluationContext{}) == nil {
		t.Error("Init succeeded with a flag")
	}
	expect(t, p.BooleanEvaluation(t.Context(), "new-checkout", false, nil), "false//ERROR/GENERAL")
}
