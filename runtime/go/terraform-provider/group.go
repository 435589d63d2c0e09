package main

import (
	"context"
	"fmt"
	"net/url"
	"slices"

	"konorkestra/client"
	"konorkestra/client/api"
)

var groupKind = kind{
	singular: "group",
	about:    "A group: nodes that run the same ConfigSets under the same policy.",
	namedBy:  "name",
	attributes: []attribute{
		nameAttribute("name", "Name of the group, such as shop."),
		{name: "sets", shape: aTextList, isRequired: true, about: "Paths of the ConfigSets. Later sets override earlier ones."},
		{name: "merge", fallback: "replace", about: "With \"deep\", maps merge key by key. Otherwise a later set replaces them."},
		{name: "overrides", shape: anyList, fallback: noItems, about: "List of { where, set }: a ConfigSet for the nodes that have these token labels."},
		{name: "policy", isRequired: true, about: "Name of a built-in or declared policy."},
		{name: "after", shape: aTextList, fallback: noItems, about: "Groups that must run a change before this group receives it."},
		{name: "soak", about: "How long the groups in `after` must run the change, such as 30m."},
		{name: "absent_after", fallback: "1h", about: "How long a node may be offline before rollouts stop waiting for it."},
		{name: "processes", shape: aTextList, fallback: noItems, about: "Processes that each node is expected to run."},
		{name: "accept_risks", shape: aTextList, fallback: noItems, about: "Codes of the findings of `konor doctor` that are only notes."},
		{name: "nodes", shape: aTextMap, fallback: noMembers, about: "Selects the nodes that have all of these labels."},
		{name: "nodes_of", about: "The Namespace from which `nodes` selects."},
		labels,
		forceDestroy,
		unsettled,
	},
	inUse: createFirst,
	route: groupRoute,
	look:  lookAtGroup,
	write: func(ctx context.Context, c *cluster, wanted record, _ *sight) (*api.Job, error) {
		spec := wanted.said(map[string]string{
			"sets": "sets", "policy": "policy", "absentAfter": "absent_after", "merge": "merge",
			"processes": "processes", "nodes": "nodes", "nodesOf": "nodes_of", "overrides": "overrides",
		})
		if risks := wanted.list("accept_risks"); len(risks) > 0 {
			spec["acceptRisks"] = risks
		}
		if after := wanted.said(map[string]string{"groups": "after", "soak": "soak"}); len(after) > 0 {
			spec["after"] = after
		}
		return c.declare(ctx, "Group", wanted.text("name"), wanted.object("labels"), spec)
	},
}

func groupRoute(name string) string { return "/api/v1/groups/" + url.PathEscape(name) }

func lookAtGroup(ctx context.Context, c *cluster, known record) (*sight, error) {
	var group api.Group
	if err := c.read(ctx, groupRoute(known.text("name")), &group); isMissing(err) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	sets, err := ownSets(ctx, c, &group, known.list("sets"))
	if err != nil {
		return nil, err
	}
	found := &sight{record: record{
		"sets":          plain(sets),
		"merge":         plain(group.Merge),
		"overrides":     plain(group.Overrides),
		"policy":        group.Policy,
		"absent_after":  plain(group.AbsentAfter),
		"processes":     plain(group.Processes),
		"accept_risks":  plain(group.AcceptRisks),
		"labels":        plain(group.Labels),
		"force_destroy": known["force_destroy"],
	}}
	if group.After != nil {
		found.record["after"], found.record["soak"] = plain(group.After.Groups), plain(group.After.Soak)
	}
	if group.Selector != nil {
		found.record["nodes"], found.record["nodes_of"] = plain(group.Selector.Labels), plain(group.Selector.Namespace)
	}
	if path, why := unlayered(&group, sets); why != "" {
		found.unsettled = why
		found.addWayOn(&group, path)
	}
	return found, nil
}

// ownSets leaves out the paths that deployments have put into a group. Central keeps those when it is declared.
func ownSets(ctx context.Context, c *cluster, group *api.Group, known []any) ([]string, error) {
	sets := []string{}
	for _, path := range group.Sets {
		if !slices.Contains(known, any(path)) {
			var deployment api.Deployment
			err := c.Get(ctx, deploymentRoute(path), nil, &deployment)
			if err != nil && !isMissing(err) && !client.HasCode(err, client.CodeDenied) {
				return nil, err
			}
			// Until its newest order runs, a deployment may be in groups that this order does not name.
			if err == nil && (slices.Contains(deployment.For, group.Name) || troubleOf(&deployment) != "") {
				continue
			}
		}
		sets = append(sets, path)
	}
	return sets, nil
}

// unlayered finds a path that a group should run and does not, or the reverse. Versions are for the ConfigSet to tell.
func unlayered(group *api.Group, sets []string) (path, why string) {
	if group.Committed == nil {
		return "", "it has no committed revision yet"
	}
	var overrides []string
	for _, override := range group.Overrides {
		overrides = append(overrides, override.Set)
	}
	for _, path := range slices.Concat(sets, overrides) {
		if _, runs := group.Committed.Pins[path]; !runs {
			return path, fmt.Sprintf("it runs without %s", path)
		}
	}
	for path := range group.Committed.Pins {
		if !slices.Contains(group.Sets, path) && !slices.Contains(overrides, path) {
			return path, "it still runs a ConfigSet that was removed"
		}
	}
	return "", ""
}

// shownGroup gives nil for a group that is gone, or kept from this key.
func shownGroup(ctx context.Context, c *cluster, name string) (*api.Group, error) {
	var group api.Group
	err := c.Get(ctx, groupRoute(name), nil, &group)
	if isMissing(err) || client.HasCode(err, client.CodeDenied) {
		return nil, nil
	}
	return &group, err
}

// addWayOn notes the open job that may bring a group the newest version of a path; or else the retry.
func (s *standing) addWayOn(group *api.Group, path string) {
	job := valueAt(group.Rollout).Job
	for _, held := range group.Held {
		if held.Path == path {
			job = valueAt(held.Job)
		}
	}
	if job != "" {
		s.job = job
	} else {
		s.retries = append(s.retries, groupRoute(group.Name)+"/rollout/retry")
		s.heldGroups = append(s.heldGroups, group.Name)
	}
}
