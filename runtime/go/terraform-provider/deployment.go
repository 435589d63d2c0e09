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
	about: "Set when the first apply failed and no later apply has run.",
}

var deploymentKind = kind{
	singular: "deployment",
	about:    "A deployment of an offer from the catalog.",
	namedBy:  "path",
	attributes: []attribute{
		nameAttribute("path", "Path of the deployment, such as /shop/orders-db."),
		{name: "uses", isRequired: true, replaces: true, about: "Name of the offer in the catalog."},
		{name: "offer_version", shape: aNumber, about: "Offer version to pin. Defaults to the deployed version, or to the newest version for a new deployment."},
		{name: "with", shape: anyObject, fallback: noMembers, about: "Input values for the offer's form."},
		{name: "for_groups", shape: aTextList, fallback: noItems, about: "Groups whose processes receive the outputs."},
		{name: "share", shape: aTextList, fallback: noItems, about: "Teams whose deployments may reference this deployment."},
		{name: "prefix", about: "Prefix for the name of each output."},
		{name: "upgrade", about: "`first` or `never`: when offer upgrades reach this deployment."},
		labels,
		{name: "outputs", shape: anyObject, role: observed, fallback: noMembers, about: "Outputs that are not sealed."},
		{name: "sealed_outputs", shape: aTextList, role: observed, fallback: noItems, about: "Names of the sealed outputs."},
		{name: "state", role: observed, about: "State of the deployment, as shown by `konor get deployments`."},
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
		return nil, fmt.Errorf("%s is only shared with this API key: managing it requires a role in its Namespace", view.Path)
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
		found.keep = "Terraform tainted it when its first apply failed, but the engine has created it, and it may contain data. " +
			"To keep it, run terraform untaint and apply again. To delete it, run konor delete deployment " + view.Path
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
		return fmt.Sprintf("it is %s and is waiting for %s", view.State, *view.WaitsFor)
	}
	// The engine has finished if only groups lack the outputs.
	if view.HeldIn != nil {
		return ""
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
