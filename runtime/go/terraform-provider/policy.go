package main

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/url"

	"konorkestra/client/api"
)

var policyKind = kind{
	singular: "policy",
	about:    "A rollout policy: a built-in policy with options, or a custom statechart.",
	namedBy:  "name",
	attributes: []attribute{
		nameAttribute("name", "Name of the policy, such as careful."),
		{name: "uses", about: "Name of a built-in policy."},
		{name: "with", shape: anyObject, fallback: noMembers, about: "Options for the policy."},
		{name: "machine", shape: anyObject, about: "A custom statechart. Use it instead of `uses`."},
		{name: "unverified", about: "Reason to accept the policy although it fails the policy check."},
		{name: "machine_digest", role: mark, about: "Digest of the statechart that central stores."},
		unsettled,
	},
	inUse: createFirst,
	route: policyRoute,
	look:  lookAtPolicy,
	write: writePolicy,
}

func policyRoute(name string) string { return "/api/v1/policies/" + url.PathEscape(name) }

func lookAtPolicy(ctx context.Context, c *cluster, known record) (*sight, error) {
	var policy api.Policy
	// A built-in policy is not declared, so it can be neither imported nor deleted.
	if err := c.read(ctx, policyRoute(known.text("name")), &policy); isMissing(err) || policy.BuiltIn {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	found := record{"uses": policy.Uses, "with": plain(policy.With), "unverified": plain(policy.Unverified)}
	if policy.Uses == "machine" {
		// Central keeps a machine in a form of its own. While that stays, so does the form that it was written in.
		machine := plain(policy.Machine)
		text, _ := json.Marshal(machine)
		found["uses"], found["machine_digest"] = nil, fmt.Sprintf("%x", sha256.Sum256(text))
		if found["machine"] = machine; same(found["machine_digest"], known["machine_digest"]) {
			found["machine"] = known["machine"]
		}
	}
	return &sight{record: found}, nil
}

func writePolicy(ctx context.Context, c *cluster, wanted record, _ *sight) (*api.Job, error) {
	spec := wanted.said(map[string]string{"uses": "uses", "with": "with", "machine": "machine", "unverified": "unverified"})
	job, err := c.declare(ctx, "Policy", wanted.text("name"), nil, spec)
	if err != nil {
		return nil, err
	}
	// Where this read fails, the next plan takes the machine for changed and writes it again.
	if found, _ := lookAtPolicy(ctx, c, wanted); found != nil {
		wanted["machine_digest"] = found.record["machine_digest"]
	}
	return job, nil
}
