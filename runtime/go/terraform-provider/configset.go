package main

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"golang.org/x/text/unicode/norm"

	"konorkestra/client"
	"konorkestra/client/api"
)

// changedByHand stands in the state for a sealed value that is no longer the one that Terraform wrote.
const changedByHand = "(changed outside of Terraform)"

var forceDestroy = attribute{
	name: "force_destroy", shape: aFlag, role: local, fallback: false, about: "Delete the ConfigSet even if it is in use.",
}

var configSetKind = kind{
	singular: "configset",
	about:    "A ConfigSet: all entries at one path.",
	namedBy:  "path",
	attributes: []attribute{
		nameAttribute("path", "Path of the ConfigSet, such as /shop/web."),
		{name: "entries", shape: anyObject, fallback: noMembers, about: "Map of keys to values of any type."},
		{name: "sealed_entries", shape: aTextMap, fallback: noMembers, isSensitive: true, about: "Map of keys to secret strings that central stores as sealed values."},
		{name: "sealed_entries_wo", shape: aTextMap, role: writeOnly, isSensitive: true, about: "Like sealed_entries, but write-only: not stored in the plan or state."},
		{name: "sealed_entries_wo_version", shape: aNumber, about: "Change this number to write sealed_entries_wo again."},
		labels,
		forceDestroy,
		{name: "write_only_keys", shape: aTextList, role: derived, fallback: noItems, about: "The keys of sealed_entries_wo."},
		{name: "sealed_versions", shape: aNumberMap, role: mark, fallback: noMembers, about: "Map of each sealed key to the version that last changed it."},
		{name: "version", shape: aNumber, role: observed, about: "Current version of the ConfigSet."},
		unsettled,
	},
	inUse:   createFirst,
	route:   configRoute,
	prepare: prepareConfigSet,
	look:    lookAtConfigSet,
	write:   writeConfigSet,
	preview: previewConfigSet,
}

func configRoute(path string) string { return "/api/v1/config/" + url.PathEscape(path) + "/" }

func prepareConfigSet(planned, config record) error {
	seen := map[string]string{}
	for _, name := range []string{"entries", "sealed_entries", "sealed_entries_wo"} {
		for key := range config.object(name) {
			if other, isTwice := seen[key]; isTwice {
				return fmt.Errorf("the key %q is in both %s and %s", key, other, name)
			}
			seen[key] = name
		}
	}
	planned["write_only_keys"] = keysOf(config.object("sealed_entries_wo"))
	if same(config["sealed_entries_wo"], unknown{}) {
		planned["write_only_keys"] = unknown{}
	}
	return nil
}

func keysOf(object map[string]any) []any {
	keys := []any{}
	for _, key := range slices.Sorted(maps.Keys(object)) {
		keys = append(keys, key)
	}
	return keys
}

func isSealed(value any) bool {
	object, _ := value.(map[string]any)
	return len(object) == 1 && object["$sealed"] != nil
}

// readHead gives a path with the items of all its pages, which are of one version.
func readHead(ctx context.Context, c *cluster, path string) (*api.Path, error) {
	var head api.Path
	err := c.read(ctx, configRoute(path), &head)
	for next := head.Next; err == nil && next != nil; {
		var page api.Path
		err = c.Get(ctx, configRoute(path), url.Values{"cursor": {*next}, "limit": {"1000"}}, &page)
		head.Items, next = append(head.Items, page.Items...), page.Next
	}
	return &head, err
}

// sealedVersions tells when each sealed value changed last. Sealing it with another key does not count,
// so this recognises a value without revealing it.
func sealedVersions(ctx context.Context, c *cluster, head *api.Path) (map[string]any, error) {
	versions := map[string]any{}
	for _, item := range head.Items {
		if !isSealed(plain(item.Value)) {
			continue
		}
		var key api.Key
		query := url.Values{"version": {strconv.FormatInt(head.Version, 10)}}
		if err := c.Get(ctx, configRoute(head.Path)+url.PathEscape(item.Key), query, &key); err != nil {
			return nil, err
		}
		versions[item.Key] = plain(key.Version)
	}
	return versions, nil
}

func lookAtConfigSet(ctx context.Context, c *cluster, known record) (*sight, error) {
	head, err := readHead(ctx, c, known.text("path"))
	if isMissing(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	for _, item := range head.Items {
		if !norm.NFC.IsNormalString(item.Key) {
			return nil, fmt.Errorf("the key %+q is not in Unicode NFC form, and Terraform would normalize it to a different key: "+
				"rename or remove it with `konor config`", item.Key)
		}
	}
	versions, err := sealedVersions(ctx, c, head)
	if err != nil {
		return nil, err
	}
	found := &sight{record: sortEntries(head, versions, known), ifMatch: fmt.Sprintf(`"%d"`, head.Version)}
	maps.Copy(found.record, record{
		"sealed_entries_wo_version": known["sealed_entries_wo_version"],
		"labels":                    plain(head.Labels),
		"force_destroy":             known["force_destroy"],
		"sealed_versions":           versions,
		"version":                   plain(head.Version),
	})
	found.standing, err = standingOf(ctx, c, head)
	return found, err
}

// sortEntries puts each entry into the attribute that it is known in, and a new one into `entries`.
func sortEntries(head *api.Path, versions map[string]any, known record) record {
	entries, sealed, writeOnly := map[string]any{}, map[string]any{}, map[string]any{}
	for _, item := range head.Items {
		key := item.Key
		isAsWritten := versions[key] != nil && same(versions[key], known.object("sealed_versions")[key])
		entry, isEntry := known.object("entries")[key]
		secret, isSecret := known.object("sealed_entries")[key]
		isWriteOnly := slices.Contains(known.list("write_only_keys"), any(key))
		switch {
		case isWriteOnly && isAsWritten:
			writeOnly[key] = nil
		case isSecret && isAsWritten:
			sealed[key] = secret
		case isWriteOnly || isSecret:
			sealed[key] = changedByHand
		case isEntry && isAsWritten:
			// A schema has sealed it, or it was given as sealed text.
			entries[key] = entry
		default:
			entries[key] = plain(item.Value)
		}
	}
	return record{"entries": entries, "sealed_entries": sealed, "write_only_keys": keysOf(writeOnly)}
}

// standingOf tells whether the groups that layer a path run its newest entries.
func standingOf(ctx context.Context, c *cluster, head *api.Path) (standing, error) {
	var found standing
	var history struct{ Items []api.History }
	if len(head.Running) > 0 {
		if err := c.Get(ctx, "/api/v1/history/"+url.PathEscape(head.Path), nil, &history); err != nil {
			return found, err
		}
	}
	digests := map[int64]string{}
	for _, one := range history.Items {
		digests[one.Version] = one.Digest
	}
	for _, running := range head.Running {
		// Groups stay with their version where only the labels changed.
		if digest, isKept := digests[running.Version]; isKept && digest == digests[head.Version] {
			continue
		}
		for _, name := range running.Groups {
			found.unsettled = fmt.Sprintf("group %s runs version %d of %s, not %d", name, running.Version, head.Path, head.Version)
			group, err := shownGroup(ctx, c, name)
			if err != nil {
				return found, err
			}
			if group != nil {
				found.addWayOn(group, head.Path)
			}
		}
	}
	return found, nil
}

// writeConfigSet sends only the entries that change, under the version that was read. Labels are a second job.
func writeConfigSet(ctx context.Context, c *cluster, wanted record, found *sight) (*api.Job, error) {
	path := wanted.text("path")
	asked := client.Request{Method: http.MethodPatch, Path: configRoute(path), Message: applyMessage}
	before := record{"labels": noMembers}
	asked.Header = http.Header{"If-None-Match": {"*"}}
	if found != nil {
		before = found.record
		asked.Header = http.Header{"If-Match": {found.ifMatch}}
		// Otherwise the edit would start from what groups run, where they went back from the head.
		asked.Query = url.Values{"from": {fmt.Sprint(before["version"])}}
	}
	asked.Body = editOf(before, wanted)
	job, err := c.Submit(ctx, asked)
	if err != nil {
		return nil, err
	}
	// Where this read fails, the next plan takes the sealed values for changed and writes them again.
	if head, err := readHead(ctx, c, path); err == nil {
		if versions, err := sealedVersions(ctx, c, head); err == nil {
			wanted["sealed_versions"] = versions
		}
	}
	if same(wanted["labels"], before["labels"]) {
		return job, nil
	}
	if err := c.await(ctx, job); err != nil {
		return job, err
	}
	labelled, err := writeLabels(ctx, c, path, wanted.object("labels"))
	if err != nil {
		return job, err
	}
	labelled.Warnings = warningsOf(job, labelled)
	return labelled, nil
}

func writeLabels(ctx context.Context, c *cluster, path string, labels map[string]any) (*api.Job, error) {
	head, err := readHead(ctx, c, path)
	if err != nil {
		return nil, err
	}
	entries := map[string]any{}
	for _, item := range head.Items {
		entries[item.Key] = item.Value
	}
	return c.declare(ctx, "ConfigSet", path, labels, map[string]any{"entries": entries})
}

func editOf(before, wanted record) map[string]any {
	set, seal, remove := map[string]any{}, []any{}, []any{}
	isWanted := map[any]bool{}
	isRewritten := !same(before["sealed_entries_wo_version"], wanted["sealed_entries_wo_version"])
	for _, name := range []string{"entries", "sealed_entries", "sealed_entries_wo"} {
		for key, value := range wanted.object(name) {
			isWanted[key] = true
			old, wasThere := before.object(name)[key]
			isKept := wasThere && same(old, value)
			if name == "sealed_entries_wo" {
				isKept = !isRewritten && slices.Contains(before.list("write_only_keys"), any(key))
			}
			if isKept {
				continue
			}
			set[key] = value
			if name != "entries" {
				seal = append(seal, key)
			}
		}
	}
	there := slices.Concat(keysOf(before.object("entries")), keysOf(before.object("sealed_entries")), before.list("write_only_keys"))
	for _, key := range there {
		if !isWanted[key] {
			remove = append(remove, key)
		}
	}
	return map[string]any{"set": set, "seal": seal, "remove": remove}
}
