package client

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"konorkestra/client/api"
)

const (
	jobPoll = 200 * time.Millisecond
	// awayMax is longer than a central takes to restart; one that is lost for good is told then.
	awayMax = 5 * time.Minute
)

// ErrNeedsPerson is why a wait with [WaitOptions.StopForPerson] ended.
var ErrNeedsPerson = errors.New("it needs manual action")

// WaitOptions change how a job is waited for. The context bounds the wait.
type WaitOptions struct {
	// StopForPerson ends the wait when the job goes on only after a promotion, a resume or a thaw.
	StopForPerson bool
	// OnLook is told of the job each time that it is read.
	OnLook func(*api.Job)
}

// JobFailedError is a job that ended failed or cancelled.
type JobFailedError struct{ Job *api.Job }

func (e *JobFailedError) Error() string {
	return fmt.Sprintf("job %s ended as %s%s", e.Job.ID, e.Job.State, reasonsOf(e.Job))
}

// JobOpenError is a job that had not ended when the wait did. It goes on in the cluster.
type JobOpenError struct {
	// Job is as it was seen last.
	Job *api.Job
	// Err is [ErrNeedsPerson], the error of the context, or why the job could not be read.
	Err error
}

func (e *JobOpenError) Error() string {
	return fmt.Sprintf("the last known state of job %s is %s (%v)%s", e.Job.ID, e.Job.State, e.Err, reasonsOf(e.Job))
}

func (e *JobOpenError) Unwrap() error { return e.Err }

// HasEnded tells whether a job will change no more.
func HasEnded(job *api.Job) bool {
	return job.State == api.JobStateSucceeded || job.State == api.JobStateFailed || job.State == api.JobStateCancelled
}

// Job reads a job.
func (c *Client) Job(ctx context.Context, id string) (*api.Job, error) {
	var job api.Job
	if err := c.Get(ctx, "/api/v1/jobs/"+url.PathEscape(id), nil, &job); err != nil {
		return nil, err
	}
	return &job, nil
}

// WaitForJob follows a job to its end, also while central restarts or another one takes over. It always
// gives the job as it was seen last; unless that succeeded, with a [*JobFailedError] or a [*JobOpenError].
// A job may succeed although a program refused it, where the policy allows that: see [Refusals].
func (c *Client) WaitForJob(ctx context.Context, job *api.Job, options WaitOptions) (*api.Job, error) {
	if !HasEnded(job) {
		// Without an answer the addresses that are known will do.
		_ = c.LearnCentrals(ctx)
	}
	seenAt := time.Now()
	for !HasEnded(job) {
		if err := c.pause(ctx, jobPoll); err != nil {
			return job, &JobOpenError{job, err}
		}
		now, err := c.Job(ctx, job.ID)
		if IsRetryable(err) && ctx.Err() == nil && time.Since(seenAt) < awayMax {
			continue
		}
		if err != nil {
			return job, &JobOpenError{job, err}
		}
		if options.OnLook != nil {
			options.OnLook(now)
		}
		// Two looks, since a job may stand still for an instant between two of its steps.
		if options.StopForPerson && needsPerson(job) && needsPerson(now) {
			return now, &JobOpenError{now, ErrNeedsPerson}
		}
		job, seenAt = now, time.Now()
	}
	if job.State != api.JobStateSucceeded {
		return job, &JobFailedError{job}
	}
	return job, nil
}

// Refusals tells, for each group that committed a job, which programs refused it or died of it.
func Refusals(job *api.Job) []string {
	var refusals []string
	for _, one := range job.Groups {
		if one.Outcome == api.JobGroupsOutcomeCommitted && one.Reason != nil {
			refusals = append(refusals, one.Group+": "+*one.Reason)
		}
	}
	return refusals
}

func needsPerson(job *api.Job) bool {
	return !HasEnded(job) && job.NeedsPerson != nil && *job.NeedsPerson
}

// reasonsOf gives a line for each group and deployment that says why; or else the reason of the job.
func reasonsOf(job *api.Job) string {
	var lines strings.Builder
	for _, one := range job.Groups {
		if one.Reason != nil {
			fmt.Fprintf(&lines, "\n  %s %s: %s", one.Group, one.Outcome, *one.Reason)
		}
	}
	for _, one := range job.Deployments {
		if one.Reason != nil {
			fmt.Fprintf(&lines, "\n  %s %s: %s", one.Path, one.Outcome, *one.Reason)
		}
	}
	if lines.Len() == 0 && job.Reason != nil {
		return ": " + *job.Reason
	}
	return lines.String()
}
