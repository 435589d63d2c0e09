package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"konorkestra/client"
	"konorkestra/client/api"
)

var (
	errMoved     = errors.New("it was changed after the plan was created")
	errRefused   = errors.New("the policy committed it, but processes rejected it")
	errUnsettled = errors.New("it is declared, but not confirmed to be running")
)

// await follows a job, and those that roll out what its deployments gave out.
func (c *cluster) await(ctx context.Context, job *api.Job) error {
	job, err := c.WaitForJob(ctx, job, client.WaitOptions{StopForPerson: true})
	if err != nil {
		return err
	}
	if refusals := client.Refusals(job); len(refusals) > 0 {
		return fmt.Errorf("job %s: %w:\n  %s", job.ID, errRefused, strings.Join(refusals, "\n  "))
	}
	for _, one := range job.Deployments {
		if one.Rollout == nil {
			continue
		}
		rollout, err := c.Job(ctx, *one.Rollout)
		// Outputs that stay the same name the job that rolled them out back then; a job may be kept from this key.
		if isMissing(err) || client.HasCode(err, client.CodeDenied) || (err == nil && rollout.CreatedAt.Before(job.CreatedAt)) {
			continue
		}
		if err == nil {
			err = c.await(ctx, rollout)
		}
		if err != nil {
			return fmt.Errorf("the engine finished, but its outputs did not roll out: %w", err)
		}
	}
	return nil
}

// isOpen tells whether a change may still come about, or may have without a word of it.
func isOpen(err error) bool {
	if _, isJobOpen := errors.AsType[*client.JobOpenError](err); isJobOpen {
		return true
	}
	if refused, isRefused := errors.AsType[*client.RefusedError](err); isRefused {
		return refused.Retryable && refused.Status >= http.StatusInternalServerError
	}
	return client.IsRetryable(err) || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled)
}

// endsMitigation tells whether central refused a write because it would end an undo, a rollback or an urgent change.
func endsMitigation(err error) bool {
	refused, isRefused := errors.AsType[*client.RefusedError](err)
	return isRefused && refused.Details["mitigation"] != nil
}

// explain says of an error what became of the change, and what to do.
func explain(title string, err error) (summary, detail string) {
	const goesOn = "The job continues in the cluster, and the next apply waits for it again."
	_, isFailed := errors.AsType[*client.JobFailedError](err)
	_, isJobOpen := errors.AsType[*client.JobOpenError](err)
	what, advice := "was rejected", ""
	switch {
	case endsMitigation(err):
		what = "would end a mitigation"
	case errors.Is(err, errMoved) || client.HasCode(err, client.CodeVersionMoved):
		what, advice = "conflicts with a concurrent change", "Nothing was overwritten. Plan again to see that change."
	case client.HasCode(err, client.CodeRequestNeeded):
		what, advice = "needs approvals", "Nothing was changed. After a change request with this change is published, the plan shows no changes."
	case isFailed || errors.Is(err, errRefused):
		what = "failed"
	case errors.Is(err, client.ErrNeedsPerson):
		what, advice = "needs manual action", goesOn
	case isJobOpen && errors.Is(err, context.DeadlineExceeded):
		what, advice = "did not finish within the timeout", goesOn
	case isJobOpen:
		what, advice = "could not be tracked to completion", goesOn
	case errors.Is(err, errUnsettled):
		what = "is not running as declared"
	case isOpen(err):
		what, advice = "got no response", "Central may or may not have accepted the change. The next plan shows the result."
	}
	return title + " " + what, strings.TrimSpace(err.Error() + "\n\n" + advice)
}
