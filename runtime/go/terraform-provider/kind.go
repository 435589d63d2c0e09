package main

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"konorkestra/client"
	"konorkestra/client/api"
)

// Jobs and the audit show these as the reason of a write. Central refuses a write with applyMessage that ends a mitigation.
const (
	applyMessage  = "terraform apply"
	deleteMessage = "terraform destroy"
)

// createFirst is needed since Terraform destroys a resource before it updates those that referred to it.
const createFirst = "Terraform deletes a resource before it updates the resources that use it. Update them in a separate apply, " +
	"or add `lifecycle { create_before_destroy = true }` to this resource and apply that before you remove it."

// kind is what differs between the resources. Their life is the same: see [managed].
type kind struct {
	singular string
	about    string
	// namedBy is the attribute "path" or "name".
	namedBy    string
	attributes []attribute
	// inUse is the advice when central will not delete one that is in use. It may be empty.
	inUse string
	// route gives the address at which one is read and deleted.
	route func(name string) string
	// prepare checks a plan, and adds what follows from the configuration. It may be nil.
	prepare func(planned, config record) error
	// look reads one. What central does not show is taken from what is known.
	look func(ctx context.Context, c *cluster, known record) (*sight, error)
	// write declares what is wanted over what was found, which is nil for a new one. It sets the marks in
	// wanted. With a job something was accepted, also where there is an error beside it.
	write func(ctx context.Context, c *cluster, wanted record, found *sight) (*api.Job, error)
	// preview returns central's warnings about a write, and changes nothing. It may be nil.
	preview func(ctx context.Context, c *cluster, wanted, prior record) ([]string, error)
}

// sight is one resource as central has it now.
type sight struct {
	record
	standing
	// ifMatch is the ETag under which it is deleted; empty where central has none.
	ifMatch string
	// deletion is the job by which this provider began to delete it, while that is open.
	deletion string
	// keep is why it must not be deleted.
	keep string
}

// standing tells whether what is declared runs.
type standing struct {
	// unsettled says why not; it is empty when all runs.
	unsettled string
	// job may still bring it about.
	job string
	// retries are the routes that try it again. Without one it is declared again.
	retries []string
	// heldGroups are the groups that those routes retry.
	heldGroups []string
}

type shape int

const (
	aText shape = iota
	aNumber
	aFlag
	aTextList
	aTextMap
	aNumberMap
	anyObject
	anyList
)

type role int

const (
	// declared is part of the document.
	declared role = iota
	// derived is part of the document, and follows from other attributes.
	derived
	// writeOnly is sent to central, and is in neither plan nor state.
	writeOnly
	// local only tells the provider how to act.
	local
	// mark recognises a value that central does not give back as it was written.
	mark
	// observed is told by central.
	observed
)

type attribute struct {
	name        string
	shape       shape
	role        role
	about       string
	isRequired  bool
	isSensitive bool
	// replaces is set where another value means another resource.
	replaces bool
	// fallback stands for null, so that leaving an attribute out and giving its default are the same.
	fallback any
}

var (
	noItems   = []any{}
	noMembers = map[string]any{}
	labels    = attribute{name: "labels", shape: aTextMap, fallback: noMembers, about: "Labels of the resource."}
	unsettled = attribute{name: "unsettled", role: observed, about: "Why the declared state is not running. Empty when it is."}
)

func nameAttribute(name, about string) attribute {
	return attribute{name: name, isRequired: true, replaces: true, about: about}
}

func (a attribute) isResult() bool { return a.role == mark || a.role == observed }

func (a attribute) schema() schema.Attribute {
	isOutput := a.isResult() || a.role == derived
	required, optional, computed := a.isRequired, !a.isRequired && !isOutput, isOutput || a.fallback != nil
	switch a.shape {
	case aNumber:
		return schema.Int64Attribute{Optional: optional, Computed: computed, Description: a.about}
	case aFlag:
		return schema.BoolAttribute{Optional: optional, Computed: computed, Description: a.about}
	case aTextList:
		return schema.ListAttribute{
			ElementType: types.StringType, Required: required, Optional: optional, Computed: computed, Description: a.about,
		}
	case aTextMap:
		return schema.MapAttribute{
			ElementType: types.StringType, Optional: optional, Computed: computed, Description: a.about,
			Sensitive: a.isSensitive, WriteOnly: a.role == writeOnly,
		}
	case aNumberMap:
		return schema.MapAttribute{ElementType: types.Int64Type, Computed: computed, Description: a.about}
	case anyObject, anyList:
		return schema.DynamicAttribute{Optional: optional, Computed: computed, Description: a.about}
	}
	return schema.StringAttribute{Required: required, Optional: optional, Computed: computed, Description: a.about}
}

// differing names the attributes of these roles in which two records differ.
func (k kind) differing(one, other record, roles ...role) []string {
	var names []string
	for _, a := range k.attributes {
		if slices.Contains(roles, a.role) && !same(one[a.name], other[a.name]) {
			names = append(names, a.name)
		}
	}
	return names
}

// fill puts the fallbacks in the place of what is null.
func (k kind) fill(given record) {
	for _, a := range k.attributes {
		if given[a.name] == nil {
			given[a.name] = a.fallback
		}
	}
}

// checkName refuses what would lead to another route. Central checks the rest.
func (k kind) checkName(name string) error {
	if k.namedBy == "path" && (!strings.HasPrefix(name, "/") || strings.HasPrefix(name, "//")) {
		return fmt.Errorf("%q is not a valid path such as /shop/orders", name)
	}
	if k.namedBy == "name" && (strings.Trim(name, ".") == "" || strings.Contains(name, "/")) {
		return fmt.Errorf("%q is not a valid name such as shop", name)
	}
	return nil
}

// read gets a view behind a barrier: a central that lags would take a new resource for deleted.
func (c *cluster) read(ctx context.Context, route string, view any) error {
	return c.Get(ctx, route, url.Values{"fresh": {"true"}}, view)
}

func (c *cluster) declare(ctx context.Context, kind, name string, labels, spec map[string]any) (*api.Job, error) {
	document := client.Document(kind, name, spec)
	if len(labels) > 0 {
		document.Metadata["labels"] = labels
	}
	// The next plan would show an edit that central kept, so it would never be empty.
	return c.Submit(ctx, client.Request{
		Method: http.MethodPost, Path: "/api/v1/apply", Query: url.Values{"keepEdits": {"false"}},
		Body: []api.Manifest{document}, Message: applyMessage,
	})
}

func (c *cluster) post(ctx context.Context, route string) (*api.Job, error) {
	return c.Submit(ctx, client.Request{Method: http.MethodPost, Path: route, Body: noMembers, Message: applyMessage})
}

func isMissing(err error) bool { return client.HasCode(err, client.CodeNotFound) }

func valueAt[Value any](pointer *Value) (value Value) {
	if pointer != nil {
		value = *pointer
	}
	return value
}
