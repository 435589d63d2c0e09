package konorprovider

import (
	"runtime"
	"testing"
	"time"
)

func TestSetLivesAsLongAsItsRule(t *testing.T) {
	compiled, err := compileRule("beta", []byte(`{"in": [{"var": "targetingKey"}, ["ann", "bob"]]}`))
	if err != nil {
		t.Fatal(err)
	}
	id := float64(lastSetID.Load())
	isStored := func() bool {
		runtime.GC()
		_, found := sets.Load(id)
		return found
	}
	if !isStored() {
		t.Fatal("the list did not become a set")
	}
	if variant, _, err := compiled.variant(map[string]any{"targetingKey": "bob"}); variant != "true" {
		t.Errorf("the variant is %q, and the error is %v", variant, err)
	}
	for deadline := time.Now().Add(10 * time.Second); isStored(); {
		if time.Now().After(deadline) {
			t.Fatal("the set outlives its rule")
		}
	}
}
