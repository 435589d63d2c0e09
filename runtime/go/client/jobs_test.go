package client

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"

	"konorkestra/client/api"
)

func waitFor(ctx context.Context, t *testing.T, options WaitOptions, answers ...http.HandlerFunc) (*api.Job, error) {
	c := connect(t, Config{URL: play(t, answers...).URL})
	return c.WaitForJob(ctx, &api.Job{ID: "j", State: api.JobStateAccepted}, options)
}

func TestAWaitOutlivesCentral(t *testing.T) {
	refused := `{"state":"succeeded","groups":[{"group":"shop","outcome":"committed","reason":"web refuses"}]}`
	job, err := waitFor(t.Context(), t, WaitOptions{}, cutOff, cutOff, cutOff, cutOff, noLeader, answer(refused))
	expect(t, []error{err}, nil)
	expect(t, Refusals(job), "shop: web refuses")
}

func TestAFailedJobSaysWhy(t *testing.T) {
	failed := `{"state":"failed","groups":[{"group":"shop","outcome":"rolled-back","reason":"too small"}]}`
	_, err := waitFor(t.Context(), t, WaitOptions{}, answer(failed))
	if _, ok := errors.AsType[*JobFailedError](err); !ok || !strings.Contains(err.Error(), "shop rolled-back: too small") {
		t.Fatal(err)
	}
}

func TestAWaitThatEndsFirstGivesTheOpenJob(t *testing.T) {
	paused := answer(`{"id":"j","state":"paused","needsPerson":true}`)
	_, forPerson := waitFor(t.Context(), t, WaitOptions{StopForPerson: true}, paused)
	ctx, cancel := context.WithCancel(t.Context())
	job, cancelled := waitFor(ctx, t, WaitOptions{OnLook: func(*api.Job) { cancel() }}, paused)
	expect(t, []bool{errors.Is(forPerson, ErrNeedsPerson), errors.Is(cancelled, context.Canceled)}, true, true)
	expect(t, []api.JobState{job.State}, api.JobStatePaused)
}
