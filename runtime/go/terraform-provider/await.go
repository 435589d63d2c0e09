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
	errMoved     = errors.New("somebody has changed it since the plan was made")
	errRefused   = errors.New("the policy let it through, and programs refused it")
	errUnsettled = errors.New("it is declared, and not known to run")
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
			return fmt.Errorf("the engine is through; the rollout of its outputs: %w", err)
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

// explain says of an error what became of the change, and what to do.
func explain(title string, err error) (summary, detail string) {
	const goesOn = "The job goes on in the cluster, and the next apply waits for it again."
	_, isFailed := errors.AsType[*client.JobFailedError](err)
	_, isJobOpen := errors.AsType[*client.JobOpenError](err)
	what, advice := "was refused", ""
	switch {
	case errors.Is(err, errMoved) || client.HasCode(err, client.CodeVersionMoved):
		what, advice = "conflicts with a change made meanwhile", "Nothing was overwritten. Plan again to see that change."
	case client.HasCode(err, client.CodeRequestNeeded):
		what, advice = "needs approvals", "Nothing was changed. Once such a request is published, the plan has no changes."
	case isFailed || errors.Is(err, errRefused):
		what = "failed"
	case errors.Is(err, client.ErrNeedsPerson):
		what, advice = "waits for a person", goesOn
	case isJobOpen && errors.Is(err, context.DeadlineExceeded):
		what, advice = "was not through within the timeout", goesOn
	case isJobOpen:
		what, advice = "could not be followed to its end", goesOn
	case errors.Is(err, errUnsettled):
		what = "does not run as declared"
	case isOpen(err):
		what, advice = "got no answer", "It is not known whether central took the change. The next plan shows it."
	}
	return title + " " + what, strings.TrimSpace(err.Error() + "\n\n" + advice)
}
