package konorkestra

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"
)

const (
	phasePrepare = "prepare"
	phaseApplied = "applied"
)

// outcome is the process's verdict on one activation. A nil err accepts it.
type outcome struct {
	activation int64
	phase      string
	err        error
}

// held changes as a whole, so that a snapshot and its bound structs always belong to one revision.
type held struct {
	snapshot *Snapshot
	bound    []any
}

// core holds the snapshot, runs the listeners and decides each outcome, whatever the transport.
type core struct {
	held     atomic.Pointer[held]
	logger   *slog.Logger
	warnings *keyWarnings
	settle   time.Duration
	restarts restartKeys
	// acknowledge is called with mu locked, so it must not block.
	acknowledge func(outcome)
	ctx         context.Context
	cancel      context.CancelFunc
	wake        chan struct{}
	stopped     chan struct{}

	mu sync.Mutex
	listeners
	binders []func(*Snapshot) (any, error)
	// isHandedOver is true once the program has the client. Earlier values are not a change.
	isHandedOver bool
	// isBehind is true while the agent serves values that do not fit a binding.
	isBehind    bool
	last        outcome
	settleTimer *time.Timer
	// withdrawal repeats the last applied acknowledgement without "passive". It is nil if that was not passive.
	withdrawal func()
}

func newCore(s settings, acknowledge func(outcome)) *core {
	c := &core{
		logger: s.logger, warnings: &keyWarnings{logger: s.logger}, settle: s.settle,
		acknowledge: acknowledge, wake: make(chan struct{}, 1), stopped: make(chan struct{}),
	}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	empty := &Snapshot{group: s.group, stale: true, warnings: c.warnings}
	c.held.Store(&held{snapshot: empty})
	c.listeners = listeners{known: empty, announcedStale: true, startedAt: time.Now()}
	go c.runListeners()
	return c
}

func (c *core) snapshot() *Snapshot { return c.held.Load().snapshot }

func (c *core) handOver() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.isHandedOver = true
}

// greet takes the response to hello, which applies whatever its activation is.
func (c *core) greet(next *Snapshot, owed bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	current := c.snapshot()
	isSameNumber := next.activation == current.activation
	switch {
	case next.activation < current.activation,
		isSameNumber && next.activation > 0 && next.digest != current.digest:
		c.renumber(next, owed)
	case isSameNumber:
		c.markStale(next.stale)
		c.owe(owed)
	default:
		c.advance(next, owed, 0)
	}
}

// renumber follows an agent whose data was restored or lost. Earlier outcomes do not count for its numbers,
// except that the rejection of the same values still stands.
func (c *core) renumber(next *Snapshot, owed bool) {
	current, last := c.held.Load(), c.last
	c.last = outcome{}
	c.stopSettling()
	c.forgetOwed()
	unnumbered := *current.snapshot
	unnumbered.activation = 0
	c.held.Store(&held{&unnumbered, current.bound})
	switch {
	case next.activation == 0:
		c.markStale(true)
	case next.digest != unnumbered.digest:
		c.advance(next, true, 0)
	default:
		// The listeners applied these values, so newly resolved secrets must not replace them silently.
		same := *next
		same.values = unnumbered.values
		c.hold(&held{&same, current.bound})
		if last.err != nil && last.activation == current.snapshot.activation {
			c.last = outcome{next.activation, phaseApplied, last.err}
		}
		c.owe(owed)
	}
}

// change takes an activation. The listeners have the timeout for it, or no limit if it is 0.
func (c *core) change(next *Snapshot, timeout time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch current := c.snapshot().activation; {
	case next.activation < current:
		c.acknowledge(outcome{next.activation, phaseApplied, fmt.Errorf(
			"activation %d is out of order: this process already has activation %d", next.activation, current)})
	case next.activation == current:
		c.owe(true)
	default:
		c.advance(next, true, timeout)
	}
}

func (c *core) advance(next *Snapshot, owed bool, timeout time.Duration) {
	previous := c.snapshot()
	bound, err := c.bindAll(next)
	if err != nil {
		c.isBehind = true
		c.markStale(true)
		c.conclude(outcome{next.activation, phaseApplied, err})
		return
	}
	c.hold(&held{next, bound})
	if !c.isHandedOver {
		c.known = next
		c.owe(owed)
		return
	}
	c.enqueue(&job{phase: phaseApplied, previous: previous, next: next, owed: owed, timeout: timeout})
}

func (c *core) prepare(candidate *Snapshot, timeout time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, err := c.bindAll(candidate); err != nil || len(c.prepareListeners) == 0 {
		c.conclude(outcome{candidate.activation, phasePrepare, err})
		return
	}
	c.enqueue(&job{phase: phasePrepare, previous: c.snapshot(), next: candidate, owed: true, timeout: timeout})
}

func (c *core) setStale(stale bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.markStale(stale)
}

func (c *core) markStale(stale bool) {
	current := c.held.Load()
	marked := *current.snapshot
	marked.stale = stale || c.isBehind
	c.held.Store(&held{&marked, current.bound})
	c.signal()
}

func (c *core) hold(next *held) {
	c.stopSettling()
	c.isBehind = false
	c.held.Store(next)
	c.signal()
}

// owe answers for the values that the process already holds: at its start, or after a lost acknowledgement.
func (c *core) owe(owed bool) {
	activation := c.snapshot().activation
	if !owed || activation == 0 || c.ctx.Err() != nil {
		return
	}
	if c.last.activation == activation {
		c.acknowledge(c.last)
		return
	}
	if pending := c.jobFor(activation); pending != nil {
		pending.owed = true
		return
	}
	c.stopSettling()
	var timer *time.Timer
	timer = time.AfterFunc(c.settle, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.settleTimer == timer {
			c.conclude(outcome{activation, phaseApplied, nil})
		}
	})
	c.settleTimer = timer
}

func (c *core) stopSettling() {
	if c.settleTimer != nil {
		c.settleTimer.Stop()
		c.settleTimer = nil
	}
}

func (c *core) conclude(result outcome) {
	if c.ctx.Err() != nil {
		return
	}
	if result.phase == phaseApplied {
		c.last = result
		if result.activation == c.snapshot().activation {
			c.stopSettling()
		}
	}
	c.acknowledge(result)
}

// withdrawPassive makes the agent send the next candidate to a new validator. The caller holds mu.
func (c *core) withdrawPassive() {
	if c.withdrawal != nil && c.ctx.Err() == nil {
		c.withdrawal()
	}
	c.withdrawal = nil
}

func (c *core) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cancel()
	c.stopSettling()
}
