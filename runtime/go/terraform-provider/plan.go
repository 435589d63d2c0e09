package main

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-go/tftypes"
)

// ModifyPlan makes the plan from configuration and state alone. It has a change where the two mean something
// else, and where what is declared does not run: the apply then waits for it, or tries it again.
// Central only adds warnings.
func (m *managed) ModifyPlan(ctx context.Context, request resource.ModifyPlanRequest, response *resource.ModifyPlanResponse) {
	if request.Plan.Raw.IsNull() {
		return
	}
	prior := recordOf(request.State.Raw)
	planned, err := m.plan(recordOf(request.Config.Raw), prior)
	if err != nil {
		response.Diagnostics.AddError("This "+m.singular+" is not valid", err.Error())
		return
	}
	models := []tftypes.Value{request.Config.Raw}
	for _, a := range m.attributes {
		if prior != nil && a.replaces && !same(planned[a.name], prior[a.name]) {
			response.RequiresReplace.Append(path.Root(a.name))
		}
	}
	if prior != nil && m.isSameAs(planned, prior) {
		models = slices.Insert(models, 0, request.State.Raw)
	} else if m.cluster != nil && len(response.RequiresReplace) == 0 && request.Config.Raw.IsFullyKnown() {
		wanted := m.wanted(maps.Clone(planned), recordOf(request.Config.Raw))
		warn(&response.Diagnostics, "The plan for "+m.singular+" "+wanted.text(m.namedBy), m.plannedWarnings(ctx, wanted, prior))
	}
	response.Plan.Raw = planned.encode(models...)
}

func (k kind) plan(config, prior record) (record, error) {
	planned := maps.Clone(config)
	k.fill(planned)
	if name, isKnown := planned[k.namedBy].(string); isKnown {
		if err := k.checkName(name); err != nil {
			return nil, err
		}
	}
	for _, a := range k.attributes {
		if err := a.check(planned); err != nil {
			return nil, err
		}
	}
	if k.prepare != nil {
		if err := k.prepare(planned, config); err != nil {
			return nil, err
		}
	}
	isAtRest := prior != nil && k.isSameAs(planned, prior)
	for _, a := range k.attributes {
		switch {
		case a.role == writeOnly:
			planned[a.name] = nil
		case a.isResult() && isAtRest:
			planned[a.name] = prior[a.name]
		case a.isResult():
			planned[a.name] = unknown{}
		}
	}
	return planned, nil
}

// check refuses what the types of Terraform let through. A variable that is null must not be rolled out as a password.
func (a attribute) check(planned record) error {
	value := planned[a.name]
	if a.shape == anyObject && value != nil && !same(value, unknown{}) && planned.object(a.name) == nil {
		return fmt.Errorf("%s: expected an object, as in %s = { name = \"value\" }", a.name, a.name)
	}
	for key, text := range planned.object(a.name) {
		if a.shape == aTextMap && text == nil {
			return fmt.Errorf("%s: expected a string for %q, found null", a.name, key)
		}
	}
	return nil
}

// isSameAs tells whether an apply would have nothing to do.
func (k kind) isSameAs(planned, prior record) bool {
	isSettled := prior.text(unsettled.name) == "" && prior[creationFailed.name] != true
	return isSettled && len(k.differing(planned, prior, declared, derived, local)) == 0
}
