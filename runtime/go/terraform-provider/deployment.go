package main

import (
	"context"
	"fmt"
	"net/url"
	"slices"

	"konorkestra/client"
	"konorkestra/client/api"
)

// creationFailed is the only way to know of a taint: Terraform does not tell a provider why it deletes.
var creationFailed = attribute{
	name: "creation_failed", shape: aFlag, role: observed, fallback: false,
	about: "Its first apply failed, and none has followed.",
}

var deploymentKind = kind{
	singular: "deployment",
	about:    "One order from the catalog.",
	namedBy:  "path",
	attributes: []attribute{
		nameAttribute("path", "Such as /shop/orders-db."),
		{name: "uses", isRequired: true, replaces: true, about: "An offer of the catalog."},
		{name: "offer_version", shape: aNumber, about: "Pins the offer; otherwise the version that made it, or the newest."},
		{name: "with", shape: anyObject, fallback: noMembers, about: "What is chosen in the form of the offer."},
		{name: "for_groups", shape: aTextList, fallback: noItems, about: "Groups whose processes get what it gives out."},
		{name: "share", shape: aTextList, fallback: noItems, about: "Teams whose deployments may refer to it."},
		{name: "prefix", about: "Stands before the name of each output."},
		{name: "upgrade", about: "`first` or `never`: when upgrades of the offer come here."},
		labels,
		{name: "outputs", shape: anyObject, role: observed, fallback: noMembers, about: "What it gives out in plain."},
		{name: "sealed_outputs", shape: aTextList, role: observed, fallback: noItems, about: "The names of its sealed outputs."},
		{name: "state", role: observed, about: "As `konor get deployments` shows it."},
		creationFailed,
		unsettled,
	},
	route: deploymentRoute,
	look:  lookAtDeployment,
	write: func(ctx context.Context, c *cluster, wanted record, _ *sight) (*api.Job, error) {
		return c.declare(ctx, "Deployment", wanted.text("path"), wanted.object("labels"), wanted.said(map[string]string{
			"uses": "uses", "version": "offer_version", "with": "with", "for": "for_groups", "share": "share",
			"prefix": "prefix", "upgrade": "upgrade",
		}))
	},
}

func deploymentRoute(path string) string { return "/api/v1/deployments/" + url.PathEscape(path) }

func lookAtDeployment(ctx context.Context, c *cluster, known record) (*sight, error) {
	var view api.Deployment
	if err := c.read(ctx, deploymentRoute(known.text("path")), &view); isMissing(err) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	if view.Shared != nil {
		return nil, fmt.Errorf("%s is only shared with this key, which needs a role there to manage it", view.Path)
	}
	outputs, sealed := map[string]any{}, map[string]any{}
	for name, text := range view.Outputs {
		if value := plain(text); isSealed(value) {
			sealed[name] = nil
		} else {
			outputs[name] = value
		}
	}
	found := &sight{record: record{
		"uses": view.Uses, "with": plain(view.With), "for_groups": plain(view.For), "share": plain(view.Share),
		"prefix": plain(view.Prefix), "upgrade": plain(view.Upgrade), "labels": plain(view.Labels), "state": string(view.State),
		"outputs": outputs, "sealed_outputs": keysOf(sealed), "creation_failed": known["creation_failed"],
	}}
	if valueAt(view.Pinned) {
		found.record["offer_version"] = plain(view.Version)
	}
	if known["creation_failed"] == true && view.SeenAt != nil {
		found.keep = "Terraform tainted it when its first apply failed, but its engine has made it, and it may hold data. " +
			"To keep it: terraform untaint, then apply. To be rid of it: konor delete deployment " + view.Path
	}
	if found.unsettled = troubleOf(&view); found.unsettled != "" {
		return found, findWayOn(ctx, c, &view, found)
	}
	var err error
	found.standing, err = standingOfOutputs(ctx, c, &view)
	return found, err
}

// standingOfOutputs tells whether the groups of a deployment run what it gave out last.
func standingOfOutputs(ctx context.Context, c *cluster, view *api.Deployment) (standing, error) {
	var head api.Path
	if err := c.Get(ctx, configRoute(view.Path), url.Values{"limit": {"1"}}, &head); isMissing(err) {
		return standing{}, nil
	} else if err != nil {
		return standing{}, err
	}
	found, err := standingOf(ctx, c, &head)
	if err != nil {
		return found, err
	}
	// A group that went back from the first outputs runs no version of them, so their path does not name it.
	for _, name := range view.For {
		group, err := shownGroup(ctx, c, name)
		if err != nil {
			return found, err
		}
		if group == nil || group.Committed == nil || !slices.Contains(group.Sets, view.Path) {
			continue
		}
		if _, runs := group.Committed.Pins[view.Path]; !runs {
			found.unsettled = fmt.Sprintf("group %s runs without the outputs", name)
			found.addWayOn(group, view.Path)
		}
	}
	return found, nil
}

// troubleOf says why the engine has not made what is ordered.
func troubleOf(view *api.Deployment) string {
	if view.WaitsFor != nil && view.State != api.DeploymentStateReady && view.State != api.DeploymentStateCommitted {
		return fmt.Sprintf("it is %s, and waits for %s", view.State, *view.WaitsFor)
	}
	return valueAt(view.Held)
}

// findWayOn retries drift alone; all else is ordered again. A retry would go on with a deletion that failed,
// and past an apply of which nobody knows the end.
func findWayOn(ctx context.Context, c *cluster, view *api.Deployment, found *sight) error {
	if view.State == api.DeploymentStateDrifted {
		found.retries = []string{deploymentRoute(view.Path) + "/rollout/retry"}
	}
	job, err := c.Job(ctx, view.Job)
	if isMissing(err) {
		return nil
	}
	if err == nil && !client.HasEnded(job) {
		if found.job = job.ID; valueAt(job.Message) == deleteMessage {
			found.deletion = job.ID
		}
	}
	return err
}
