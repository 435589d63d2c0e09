package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"konorkestra/client"
	"konorkestra/client/api"
)

// previewMax bounds the requests for the warnings of one planned resource.
const previewMax = 15 * time.Second

// warn puts the resource into the summary, because Terraform shows only one of the warnings with the same summary.
func warn(diagnostics *diag.Diagnostics, title string, warnings []string) {
	if len(warnings) > 0 {
		diagnostics.AddWarning(title+" has warnings", strings.Join(warnings, "\n\n"))
	}
}

func warningsOf(jobs ...*api.Job) (warnings []string) {
	for _, job := range jobs {
		for _, warning := range valueAt(job).Warnings {
			if !slices.Contains(warnings, warning) {
				warnings = append(warnings, warning)
			}
		}
	}
	return warnings
}

// plannedWarnings returns the warnings that the apply would get. It never fails the plan, because the apply may
// first change another resource, such as a policy, or use another API key.
func (m *managed) plannedWarnings(ctx context.Context, wanted, prior record) (warnings []string) {
	ctx, cancel := context.WithTimeout(ctx, min(previewMax, m.cluster.timeout))
	defer cancel()
	if prior.text(unsettled.name) != "" && len(m.differing(wanted, prior, declared, derived)) == 0 {
		if found, _ := m.find(ctx, prior); found != nil && found.job == "" {
			for _, group := range found.heldGroups {
				warnings = append(warnings, "The apply retries every change that group "+group+" rolled back or did not receive. "+
					"It fails instead if a user rolled one back.")
			}
		}
	}
	if m.preview == nil {
		return warnings
	}
	previewed, err := m.preview(ctx, m.cluster, wanted, prior)
	if endsMitigation(err) {
		return []string{"The apply will fail, because " + err.Error()}
	}
	if err != nil {
		return append(warnings, "Central did not preview this change: "+err.Error())
	}
	return append(warnings, previewed...)
}

func previewConfigSet(ctx context.Context, c *cluster, wanted, prior record) ([]string, error) {
	path := wanted.text("path")
	query := url.Values{"dryRun": {"true"}}
	if prior != nil {
		query.Set("from", fmt.Sprint(prior["version"]))
	}
	var edit struct{ Diff api.Diff }
	err := c.Call(ctx, client.Request{
		Method: http.MethodPatch, Path: configRoute(path), Query: query, Body: editOf(prior, wanted), Message: applyMessage,
	}, &edit)
	if _, isRefused := errors.AsType[*client.RefusedError](err); !isRefused || endsMitigation(err) {
		return edit.Diff.Warnings, err
	}
	// A read-only key can only compare manifests. A manifest cannot ask to seal a new key, so those are omitted.
	entries := map[string]any{}
	maps.Copy(entries, wanted.object("entries"))
	for _, name := range []string{"sealed_entries", "sealed_entries_wo"} {
		for key, value := range wanted.object(name) {
			if prior.object("sealed_versions")[key] != nil {
				entries[key] = value
			}
		}
	}
	documents := []api.Manifest{client.Document("ConfigSet", path, map[string]any{"entries": entries})}
	var diff api.Diff
	query = url.Values{"keepEdits": {"false"}}
	err = c.Call(ctx, client.Request{Method: http.MethodPost, Path: "/api/v1/diff", Query: query, Body: documents}, &diff)
	return diff.Warnings, err
}
