package main

import (
	"context"
	"encoding/json"
	"maps"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-go/tftypes"

	"konorkestra/client"
	"konorkestra/client/api"
)

func parse(text string) record { return plain(json.RawMessage(text)).(map[string]any) }

func TestValuesThatMeanTheSameAreTheSame(t *testing.T) {
	one := parse(`{"a": [1.0, 1e3, 0.10, 1e-7, -0.0, null], "b": 9007199254740991}`)
	other := parse(`{"b": 9007199254740991, "a": [1, 1000, 0.1, 0.0000001, 0, null]}`)
	if !same(one, other) || same(parse(`{"n": 9007199254740993}`), parse(`{"n": 9007199254740992}`)) {
		t.Fatal(one, other)
	}
	list := valueOf([]any{"a"}, tftypes.List{ElementType: tftypes.String})
	if !same(plainOf(list), plainOf(valueOf([]any{"a"}, tftypes.DynamicPseudoType))) {
		t.Fatal("a list differs from a tuple")
	}
}

func TestAPlanIsAtRestOnlyWhileWhatIsDeclaredRuns(t *testing.T) {
	config := parse(`{"name": "shop", "sets": ["/a"], "policy": "strong"}`)
	prior := maps.Clone(config)
	groupKind.fill(prior)
	for why, want := range map[string]any{"": "", "it runs without /a": unknown{}} {
		prior["unsettled"] = why
		if planned, err := groupKind.plan(config, prior); err != nil || planned["unsettled"] != want {
			t.Fatal(planned, err)
		}
	}
}

func TestMistakesAreNamedInThePlan(t *testing.T) {
	for config, want := range map[string]string{
		`{"path": "shop"}`:                                                     "is not a valid path",
		`{"path": "/a", "entries": "text"}`:                                    "entries: expected an object",
		`{"path": "/a", "sealed_entries": {"pin": null}}`:                      `"pin", found null`,
		`{"path": "/a", "entries": {"k": 1}, "sealed_entries_wo": {"k": "x"}}`: `"k" is in both`,
	} {
		if _, err := configSetKind.plan(parse(config), nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Fatal(config, err)
		}
	}
}

func TestAnEditHoldsOnlyWhatChanges(t *testing.T) {
	before := parse(`{"entries": {"same": 1, "old": 1}, "sealed_entries": {"pin": "1"}, "write_only_keys": ["kept", "gone"]}`)
	wanted := parse(`{"entries": {"same": 1, "new": null}, "sealed_entries": {"pin": "2"}, "sealed_entries_wo": {"kept": "x"}}`)
	want := parse(`{"set": {"new": null, "pin": "2"}, "seal": ["pin"], "remove": ["old", "gone"]}`)
	if got := editOf(before, wanted); !same(record(got), want) {
		t.Fatal(got)
	}
}

func TestOnlyAChangeThatMayStillComeIsOpen(t *testing.T) {
	job := &api.Job{ID: "j"}
	for _, one := range []struct {
		err    error
		isOpen bool
		said   string
	}{
		{&client.JobOpenError{Job: job, Err: client.ErrNeedsPerson}, true, "needs manual action"},
		{&client.JobOpenError{Job: job, Err: context.DeadlineExceeded}, true, "timeout"},
		{&client.UnreachableError{}, true, "no response"},
		{&client.JobFailedError{Job: job}, false, "failed"},
		{&client.RefusedError{Problem: api.Problem{Code: client.CodeRequestNeeded}}, false, "needs approvals"},
		{&client.RefusedError{Problem: api.Problem{Status: 429, Retryable: true}}, false, "rejected"},
	} {
		if summary, _ := explain("It", one.err); isOpen(one.err) != one.isOpen || !strings.Contains(summary, one.said) {
			t.Fatal(one.err, summary)
		}
	}
}
