package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"konorkestra/client"
	"konorkestra/client/api"
)

// lastLookMax bounds the read after a change, which is made also when the time for the change is up.
const lastLookMax = 15 * time.Second

// managed is the life of a resource of any kind.
type managed struct {
	kind
	cluster *cluster
}

func (m *managed) Metadata(_ context.Context, request resource.MetadataRequest, response *resource.MetadataResponse) {
	response.TypeName = request.ProviderTypeName + "_" + m.singular
}

func (m *managed) Schema(_ context.Context, _ resource.SchemaRequest, response *resource.SchemaResponse) {
	response.Schema = schema.Schema{Description: m.about, Attributes: map[string]schema.Attribute{}}
	for _, a := range m.attributes {
		response.Schema.Attributes[a.name] = a.schema()
	}
}

func (m *managed) Configure(_ context.Context, request resource.ConfigureRequest, _ *resource.ConfigureResponse) {
	m.cluster, _ = request.ProviderData.(*cluster)
}

func (m *managed) ImportState(ctx context.Context, request resource.ImportStateRequest, response *resource.ImportStateResponse) {
	if err := m.checkName(request.ID); err != nil {
		response.Diagnostics.AddError("Invalid ID for a "+m.singular, err.Error())
		return
	}
	resource.ImportStatePassthroughID(ctx, path.Root(m.namedBy), request, response)
}

func (m *managed) Read(ctx context.Context, request resource.ReadRequest, response *resource.ReadResponse) {
	ctx, cancel := context.WithTimeout(ctx, m.cluster.timeout)
	defer cancel()
	prior := recordOf(request.State.Raw)
	found, err := m.find(ctx, prior)
	switch {
	case err != nil:
		response.Diagnostics.AddError(m.title(prior)+" could not be read", err.Error())
	case found == nil:
		response.State.RemoveResource(ctx)
	default:
		response.State.Raw = found.encode(request.State.Raw)
	}
}

// Create warns of a change that is still open, and does not fail: Terraform taints what a failed create leaves,
// and the next apply would destroy it.
func (m *managed) Create(ctx context.Context, request resource.CreateRequest, response *resource.CreateResponse) {
	ctx, cancel := context.WithTimeout(ctx, m.cluster.timeout)
	defer cancel()
	wanted := m.wanted(recordOf(request.Plan.Raw), recordOf(request.Config.Raw))
	title := m.title(wanted)
	found, err := m.find(ctx, wanted)
	if err != nil {
		response.Diagnostics.AddError(title+" was not created", err.Error())
		return
	}
	var job *api.Job
	if found == nil {
		job, err = m.write(ctx, m.cluster, wanted, nil)
	}
	if found != nil || (job == nil && client.HasCode(err, client.CodeVersionMoved)) {
		hint := "Nothing was changed. To manage it here, import it:\n\n  terraform import konorkestra_%s.NAME %s"
		response.Diagnostics.AddError(title+" already exists", fmt.Sprintf(hint, m.singular, wanted[m.namedBy]))
		return
	}
	if job == nil && !isOpen(err) {
		response.Diagnostics.AddError(explain(title, err))
		return
	}
	warn(&response.Diagnostics, title, warningsOf(job))
	if err == nil {
		err = m.cluster.await(ctx, job)
	}
	wanted[creationFailed.name] = err != nil && !isOpen(err)
	result, isGone, err := m.outcome(ctx, wanted, err)
	if !isGone {
		response.State.Raw = result.encode(request.Plan.Raw)
	}
	if err == nil {
		return
	}
	summary, detail := explain(title, err)
	switch {
	case isGone:
		response.Diagnostics.AddError(summary, detail)
	case isOpen(err) || errors.Is(err, errUnsettled):
		response.Diagnostics.AddWarning(summary, detail+"\n\nIt is in the state and is not tainted.")
	default:
		response.Diagnostics.AddError(summary, detail+"\n\nTerraform marks it as tainted and will plan to replace it. "+
			"To retry it in place instead, run `terraform untaint` and apply again.")
	}
}

func (m *managed) Update(ctx context.Context, request resource.UpdateRequest, response *resource.UpdateResponse) {
	ctx, cancel := context.WithTimeout(ctx, m.cluster.timeout)
	defer cancel()
	wanted := m.wanted(recordOf(request.Plan.Raw), recordOf(request.Config.Raw))
	found, err := m.findAsPlanned(ctx, recordOf(request.State.Raw))
	if err == nil && found == nil {
		err = fmt.Errorf("%w: it was deleted", errMoved)
	}
	var jobs []*api.Job
	if err == nil {
		jobs, err = m.bringAbout(ctx, wanted, found)
	}
	if len(jobs) == 0 && err != nil {
		// The state stays. Should the write have arrived after all, the next plan reads that.
		response.Diagnostics.AddError(explain(m.title(wanted), err))
		return
	}
	warn(&response.Diagnostics, m.title(wanted), warningsOf(jobs...))
	for _, job := range jobs {
		err = errors.Join(err, m.cluster.await(ctx, job))
	}
	wanted[creationFailed.name] = false
	result, _, err := m.outcome(ctx, wanted, err)
	response.State.Raw = result.encode(request.Plan.Raw)
	if err != nil {
		response.Diagnostics.AddError(explain(m.title(wanted), err))
	}
}

// bringAbout gives the jobs after which what is wanted should run.
func (m *managed) bringAbout(ctx context.Context, wanted record, found *sight) (jobs []*api.Job, err error) {
	keep := func(job *api.Job, failure error) {
		if job != nil {
			jobs = append(jobs, job)
		}
		err = errors.Join(err, failure)
	}
	for _, name := range m.differing(wanted, found.record, mark) {
		wanted[name] = found.record[name]
	}
	switch {
	case len(m.differing(wanted, found.record, declared, derived)) > 0 || found.deletion != "":
		keep(m.write(ctx, m.cluster, wanted, found))
	case found.job != "":
		// To order it again would throw away the approvals that its plan has so far.
		keep(m.cluster.Job(ctx, found.job))
	case len(found.retries) > 0:
		for _, route := range found.retries {
			keep(m.cluster.post(ctx, route))
		}
	case found.unsettled != "":
		keep(m.write(ctx, m.cluster, wanted, found))
	}
	return jobs, err
}

func (m *managed) Delete(ctx context.Context, request resource.DeleteRequest, response *resource.DeleteResponse) {
	ctx, cancel := context.WithTimeout(ctx, m.cluster.timeout)
	defer cancel()
	prior := recordOf(request.State.Raw)
	found, err := m.findAsPlanned(ctx, prior)
	if err == nil && found != nil {
		err = m.remove(ctx, found)
	}
	if err != nil {
		summary, detail := explain("The deletion of "+m.singular+" "+prior.text(m.namedBy), err)
		if client.HasCode(err, client.CodeInUse) && m.inUse != "" {
			detail += "\n\n" + m.inUse
		}
		response.Diagnostics.AddError(summary, detail+"\n\nIt stays in the state.")
	}
}

func (m *managed) remove(ctx context.Context, found *sight) (err error) {
	if found.keep != "" {
		return errors.New(found.keep)
	}
	asked := client.Request{Method: http.MethodDelete, Path: m.route(found.text(m.namedBy)), Message: deleteMessage}
	if found.ifMatch != "" {
		asked.Header = http.Header{"If-Match": {found.ifMatch}}
	}
	if found.record[forceDestroy.name] == true {
		asked.Query = url.Values{"force": {"true"}}
	}
	var job *api.Job
	if found.deletion != "" {
		job, err = m.cluster.Job(ctx, found.deletion)
	} else if job, err = m.cluster.Submit(ctx, asked); isMissing(err) {
		return nil
	}
	if err != nil {
		return err
	}
	return m.cluster.await(ctx, job)
}

// find gives nil where central itself says that there is none. An outage or a missing right is an error.
func (m *managed) find(ctx context.Context, known record) (*sight, error) {
	found, err := m.look(ctx, m.cluster, known)
	if found == nil || err != nil {
		return nil, err
	}
	found.record[m.namedBy], found.record[unsettled.name] = known[m.namedBy], found.unsettled
	m.fill(found.record)
	return found, nil
}

// findAsPlanned refuses to go on with what somebody has changed since the plan read it.
func (m *managed) findAsPlanned(ctx context.Context, prior record) (*sight, error) {
	found, err := m.find(ctx, prior)
	if found == nil {
		return nil, err
	}
	if moved := m.differing(prior, found.record, declared, derived, mark); len(moved) > 0 {
		return nil, fmt.Errorf("%w: %s", errMoved, strings.Join(moved, ", "))
	}
	return found, nil
}

// wanted is the plan with the write-only values, and without results.
func (m *managed) wanted(planned, config record) record {
	for _, a := range m.attributes {
		if a.role == writeOnly {
			planned[a.name] = config[a.name]
		} else if a.isResult() {
			planned[a.name] = a.fallback
		}
	}
	return planned
}

// outcome gives the state after a change that ended with this failure or none, and what to say of it.
func (m *managed) outcome(ctx context.Context, wanted record, failure error) (result record, isGone bool, _ error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastLookMax)
	defer cancel()
	found, err := m.find(ctx, wanted)
	result = maps.Clone(wanted)
	for _, a := range m.attributes {
		if a.role == writeOnly {
			result[a.name] = nil
		} else if a.role == observed && found != nil {
			result[a.name] = found.record[a.name]
		}
	}
	switch {
	case failure != nil:
	case err != nil:
		failure = fmt.Errorf("%w: its job succeeded, but reading it back failed: %v", errUnsettled, err)
	case found == nil:
		failure = errors.New("its job succeeded, but it was then deleted")
	case found.unsettled != "" && found.job == "":
		failure = fmt.Errorf("%w: %s", errUnsettled, found.unsettled)
	}
	if failure != nil && result.text(unsettled.name) == "" {
		result[unsettled.name] = failure.Error()
	}
	return result, found == nil && err == nil, failure
}

func (m *managed) title(known record) string {
	return "The " + m.singular + " " + known.text(m.namedBy)
}
