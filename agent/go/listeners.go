package konorkestra

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"slices"
	"time"
)

const (
	// waitingMax limits the jobs that wait for a slow listener. Further changes merge into one.
	waitingMax = 16
	// startupTime is how long each new listener receives the changes since Connect.
	startupTime = time.Minute
)

type job struct {
	phase          string
	previous, next *Snapshot
	owed           bool
	timeout        time.Duration
	// err is a rejection that stands whatever the listeners return.
	err error
	// late is the only recipient of a change that it missed. It is nil if the job is for all listeners.
	late *Listener
}

func (j *job) isChange() bool { return j.phase == phaseApplied && j.late == nil }

// listeners is the part of a core that queues work for the program. The core's mutex guards it.
type listeners struct {
	prepareListeners, changeListeners []*Listener
	staleListeners                    []*func(bool)
	jobs                              []*job
	running                           *job
	// known is what the program knows if its listener is still to be added.
	known          *Snapshot
	announcedStale bool
	startedAt      time.Time
}

func register[T any](c *core, list *[]*T, listener *T) (remove func()) {
	*list = append(*list, listener)
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		// A running job may still iterate over the old slice.
		*list = slices.DeleteFunc(slices.Clone(*list), func(one *T) bool { return one == listener })
		c.jobs = slices.DeleteFunc(c.jobs, func(j *job) bool { return any(j.late) == any(listener) })
	}
}

func (c *core) onPrepare(listener Listener) func() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.withdrawPassive()
	return register(c, &c.prepareListeners, &listener)
}

func (c *core) onStale(listener func(bool)) func() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.staleListeners) == 0 {
		c.announcedStale = c.snapshot().stale
	}
	return register(c, &c.staleListeners, &listener)
}

func (c *core) onChange(listener Listener) func() {
	c.mu.Lock()
	defer c.mu.Unlock()
	next := c.snapshot()
	if at := slices.IndexFunc(c.jobs, (*job).isChange); at >= 0 {
		next = c.jobs[at].previous
	}
	if c.known != nil && c.known.digest != next.digest {
		c.jobs = slices.Insert(c.jobs, 0, &job{phase: phaseApplied, previous: c.known, next: next, late: &listener})
		c.signal()
	}
	if time.Since(c.startedAt) > startupTime {
		c.known = nil
	}
	return register(c, &c.changeListeners, &listener)
}

// jobFor returns the job that announces this activation, if it is running or waiting.
func (c *core) jobFor(activation int64) *job {
	for _, j := range append([]*job{c.running}, c.jobs...) {
		if j != nil && j.isChange() && j.next.activation == activation {
			return j
		}
	}
	return nil
}

// forgetOwed detaches all jobs from their activations, whose numbers the agent may use again.
func (c *core) forgetOwed() {
	for _, j := range append([]*job{c.running}, c.jobs...) {
		if j != nil {
			unnumbered := *j.next
			unnumbered.activation = 0
			j.next, j.owed = &unnumbered, false
		}
	}
}

func (c *core) enqueue(next *job) {
	if len(c.changeListeners) > 0 && time.Since(c.startedAt) > startupTime {
		c.known = nil
	}
	if len(c.jobs) >= waitingMax {
		if !next.isChange() {
			c.conclude(outcome{next.next.activation, next.phase,
				fmt.Errorf("%d changes are already queued for the listeners of this process", waitingMax)})
			return
		}
		for _, waiting := range slices.Backward(c.jobs) {
			if waiting.isChange() {
				next.previous = waiting.previous
				*waiting = *next
				return
			}
		}
	}
	c.jobs = append(c.jobs, next)
	c.signal()
}

func (c *core) signal() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

func (c *core) runListeners() {
	defer close(c.stopped)
	for c.ctx.Err() == nil {
		c.announceStale()
		if !c.runJob() {
			select {
			case <-c.wake:
			case <-c.ctx.Done():
			}
		}
	}
}

func (c *core) announceStale() {
	c.mu.Lock()
	stale, recipients := c.snapshot().stale, c.staleListeners
	isNews := stale != c.announcedStale
	c.announcedStale = stale
	c.mu.Unlock()
	for _, listener := range recipients {
		if isNews && c.ctx.Err() == nil {
			<-guarded(c.logger, func() error { (*listener)(stale); return nil })
		}
	}
}

// runJob returns false if no job is waiting.
func (c *core) runJob() bool {
	c.mu.Lock()
	if len(c.jobs) == 0 {
		c.mu.Unlock()
		return false
	}
	j, recipients := c.jobs[0], c.prepareListeners
	c.jobs, c.running = slices.Delete(c.jobs, 0, 1), j
	if j.late != nil {
		recipients = []*Listener{j.late}
	} else if j.isChange() {
		recipients = c.changeListeners
	}
	started := *j
	c.mu.Unlock()

	err := c.call(recipients, started)

	c.mu.Lock()
	defer c.mu.Unlock()
	c.running = nil
	result := outcome{j.next.activation, j.phase, cmp.Or(j.err, err)}
	if j.phase == phaseApplied {
		c.restarts.finish(j.previous, j.next, result.err)
	}
	isCurrent := result.activation > 0 && result.activation == c.snapshot().activation
	if j.owed || j.late != nil && err != nil && isCurrent {
		c.conclude(result)
	} else if j.isChange() && isCurrent {
		c.last = result
	} else if j.late != nil && isCurrent && c.last.activation == result.activation && len(c.restarts.list()) > 0 {
		// The listener may have named keys after the acknowledgement.
		c.conclude(c.last)
	}
	return true
}

// call runs every listener, so that none misses a change. The first error is the result.
func (c *core) call(recipients []*Listener, j job) (first error) {
	if len(recipients) == 0 {
		return nil
	}
	ctx, cancel := context.WithCancel(c.ctx)
	defer cancel()
	if j.timeout > 0 {
		ctx, cancel = context.WithTimeout(ctx, j.timeout)
		defer cancel()
	}
	previous := *j.previous
	previous.restarts = &c.restarts
	change := changeBetween(&previous, j.next)
	for _, listener := range recipients {
		if c.ctx.Err() == nil {
			first = cmp.Or(first, <-guarded(c.logger, func() error { return (*listener)(ctx, change) }))
		}
	}
	if first != nil {
		// The reason may quote a sealed value, which only the agent can recognize.
		c.logger.Warn("a listener rejected the revision", "revision", j.next.revision, "phase", j.phase)
	}
	return first
}

// guarded runs the program's code in its own goroutine, and turns a panic or runtime.Goexit into an error.
func guarded(logger *slog.Logger, run func() error) <-chan error {
	done := make(chan error, 1)
	go func() {
		err := errors.New("the goroutine exited without a result")
		defer func() {
			if cause := recover(); cause != nil {
				logger.Error("recovered from a panic", "stack", string(debug.Stack()))
				err = fmt.Errorf("panic: %v", cause)
			}
			done <- err
		}()
		if err = run(); err != nil {
			// Wrapping calls the program's Error method here, where a panic is recovered.
			err = fmt.Errorf("%w", err)
		}
	}()
	return done
}
