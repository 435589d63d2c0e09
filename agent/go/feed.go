package konorkestra

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	mathrand "math/rand/v2"
	"os"
	"strings"
	"sync/atomic"
	"time"
)

const (
	pauseMin = 100 * time.Millisecond
	pauseMax = 5 * time.Second
	// awaitedPauseMax applies while Connect waits, so that it does not miss an agent that starts in time.
	awaitedPauseMax = 500 * time.Millisecond
	// steadyTime is the age at which a connection resets the backoff.
	steadyTime = 10 * time.Second
	// silenceMax is the silence after which the client checks that the agent responds.
	silenceMax   = 20 * time.Second
	byeTimeout   = 3 * time.Second
	flushTimeout = time.Second
	// bundleMaxBytes is a group's limit of 16 MiB, with room for its keys.
	bundleMaxBytes  = 32 << 20
	reasonMaxLength = 1024
)

// feed keeps a core supplied from the agent, and reconnects after every failure.
type feed struct {
	settings
	requestCounts
	core    *core
	secrets *secrets
	metrics metrics
	health  health
	current atomic.Pointer[connection]
	// problem is why the last connection ended. It is nil after a successful hello.
	problem     atomic.Pointer[error]
	isResolving atomic.Bool
	// hasNoRevision is set once the agent has sent a state without a revision.
	hasNoRevision atomic.Bool
	hasReturned   atomic.Bool
	// first receives the result of Connect.
	first   chan error
	flushes chan chan struct{}
	stopped chan struct{}

	// The remaining fields belong to the feed's goroutine.
	instance string
	kept     *bundle
}

func startFeed(s settings) *feed {
	f := &feed{
		settings: s, instance: rand.Text(), secrets: &secrets{resolver: s.resolver, logger: s.logger},
		first: make(chan error, 1), flushes: make(chan chan struct{}), stopped: make(chan struct{}),
	}
	f.metrics = metrics{logger: s.logger, send: f.tell}
	f.core = newCore(s, f.acknowledge)
	go f.run(f.core.ctx)
	return f
}

// await returns nil if the program may have its client, with or without values.
func (f *feed) await(ctx context.Context) error {
	defer f.hasReturned.Store(true)
	for timeout := time.After(f.connectTimeout); ; {
		select {
		case err := <-f.first:
			return err
		case <-ctx.Done():
			return fmt.Errorf("cannot connect to group %s: %w", f.group, context.Cause(ctx))
		case <-timeout:
		}
		// The agent has responded, and the resolver has its own time limit.
		if f.isResolving.Load() || len(f.first) > 0 {
			timeout = time.After(pauseMin)
			continue
		}
		problem := fmt.Errorf("%w: it did not respond in time", ErrUnreachable)
		if known := f.problem.Load(); known != nil {
			problem = *known
		} else if f.hasNoRevision.Load() {
			problem = ErrNoRevision
		}
		if errors.Is(problem, ErrGroupUnknown) {
			return problem
		}
		if f.require {
			return fmt.Errorf(`cannot read group %s from %s: %w. For local development, use "konor dev". `+
				"To start without the values, pass WithoutRequire() or set KONOR_REQUIRE=false", f.group, f.socket, problem)
		}
		return nil
	}
}

func (f *feed) answerConnect(err error) {
	select {
	case f.first <- err:
	default:
	}
}

func (f *feed) run(ctx context.Context) {
	defer close(f.stopped)
	for limit := pauseMin; ; limit = min(2*limit, pauseMax) {
		began := time.Now()
		err := f.attend(ctx)
		f.core.setStale(true)
		if ctx.Err() != nil {
			return
		}
		if known := f.problem.Swap(&err); known == nil || codeOf(*known) != codeOf(err) {
			f.logger.Warn("no connection to the agent, retrying", "error", err)
		}
		switch codeOf(err) {
		case "KONOR_SOCKET_MALFORMED", "KONOR_SOCKET_PROTOCOL_UNSUPPORTED":
			f.answerConnect(err)
		case "KONOR_SOCKET_SUPERSEDED":
			// A copy of this process uses the same instance, for example after a checkpoint was restored.
			f.instance = rand.Text()
		}
		if time.Since(began) > steadyTime {
			limit = pauseMin
		}
		if !f.hasReturned.Load() {
			limit = min(limit, awaitedPauseMax)
		}
		select {
		case <-time.After(limit/10 + mathrand.N(limit*9/10)):
		case <-ctx.Done():
			return
		}
	}
}

// attend runs one connection, and returns the reason for its end.
func (f *feed) attend(ctx context.Context) error {
	conn, err := dial(ctx, f.socket)
	if err != nil {
		return err
	}
	defer conn.close()
	defer f.current.Store(nil)
	defer f.takeCounts(false)
	ticker := time.NewTicker(reportInterval)
	defer ticker.Stop()
	for err = f.hello(ctx, conn); err == nil; {
		err = f.step(ctx, conn, ticker.C)
	}
	if ctx.Err() == nil {
		return err
	}
	f.metrics.flush()
	if counts := f.takeCounts(false); len(counts) > 0 {
		f.tell(request{"op": "requests", "counts": counts})
	}
	byeCtx, cancel := context.WithTimeout(context.Background(), byeTimeout)
	defer cancel()
	_, err = conn.ask(byeCtx, request{"op": "bye"})
	return err
}

func (f *feed) hello(ctx context.Context, conn *connection) error {
	group := request{"group": f.group}
	if activation := f.core.snapshot().activation; activation > 0 {
		group["activation"] = activation
	}
	response, err := conn.ask(ctx, request{
		"op": "hello", "protocol": []int{1, 1}, "process": f.process, "instance": f.instance,
		"pid": os.Getpid(), "prepare": true, "deltas": true, "requests": true, "groups": []request{group},
	})
	if err != nil {
		return err
	}
	if response.Groups[f.group] == nil {
		return errors.New("the agent's response to hello lacks the group")
	}
	f.current.Store(conn)
	f.problem.Store(nil)
	f.resendHealth()
	return f.take(ctx, conn, "hello", response.Groups[f.group])
}

// step handles one event, or else waits for the next thing to do.
func (f *feed) step(ctx context.Context, conn *connection, tick <-chan time.Time) (err error) {
	if len(conn.events) > 0 && len(conn.outbox) == 0 {
		event := conn.events[0]
		conn.events[0], conn.events = nil, conn.events[1:]
		switch {
		case event.Group != f.group:
		case event.Event == "stale", event.Event == "fresh":
			f.core.setStale(event.Event == "stale")
		case event.Event == "count":
			if event.Routes {
				f.countingRoutes.Store(true)
			}
			if event.Durations {
				f.countingDurations.Store(true)
			}
			if counts := f.takeCounts(!event.Stop); !event.Stop {
				f.tell(request{"op": "requests", "counts": counts})
			}
		case event.Event == "prepare", event.Event == "change":
			return f.take(ctx, conn, event.Event, &event.state)
		}
		return nil
	}
	select {
	case next := <-conn.frames:
		return conn.receive(next)
	case queued := <-conn.outbox:
		return conn.send(queued)
	case flushed := <-f.flushes:
		defer close(flushed)
		_, err = conn.ask(ctx, request{"op": "ping"})
	case <-tick:
		if f.metrics.flush(); time.Since(conn.heardAt) > silenceMax {
			_, err = conn.ask(ctx, request{"op": "ping"})
		}
	case <-ctx.Done():
		return ctx.Err()
	}
	return err
}

// take passes the state of a hello, a prepare or a change to the core.
func (f *feed) take(ctx context.Context, conn *connection, source string, state *state) error {
	next, err := f.snapshotOf(ctx, conn, state)
	if codeOf(err) == "KONOR_SOCKET_ACTIVATION_UNKNOWN" {
		// The agent replaced this generation during the fetch. The event for its successor follows.
		return nil
	}
	if err != nil {
		return err
	}
	phase := phaseApplied
	if source == "prepare" {
		phase = phasePrepare
	}
	defer f.isResolving.Store(false)
	if err := f.resolve(ctx, next, phase); ctx.Err() != nil {
		return ctx.Err()
	} else if err != nil {
		f.acknowledge(outcome{next.activation, phase, err})
		f.logger.Warn("rejected the revision", "revision", next.revision, "error", err)
		f.answerConnect(err)
		return nil
	}
	timeout := time.Duration(state.DeadlineMs) * time.Millisecond
	switch source {
	case "prepare":
		f.core.prepare(next, timeout)
		return nil
	case "change":
		f.core.change(next, timeout)
	default:
		f.core.greet(next, state.OwesAck)
	}
	if next.activation == 0 && f.require {
		f.hasNoRevision.Store(true)
		return nil
	}
	f.answerConnect(nil)
	return nil
}

func (f *feed) resolve(ctx context.Context, next *Snapshot, phase string) (err error) {
	if f.resolver == nil || next.activation == 0 {
		return nil
	}
	if current := f.core.snapshot(); current.activation == next.activation && current.digest == next.digest {
		next.values = current.values
		return nil
	}
	f.isResolving.Store(true)
	next.values, err = f.secrets.resolve(ctx, next, phase == phaseApplied)
	return err
}

func (f *feed) snapshotOf(ctx context.Context, conn *connection, state *state) (*Snapshot, error) {
	next := &Snapshot{
		group: f.group, digest: state.Digest, revision: state.Revision, activation: state.Activation,
		stale: state.Stale, warnings: f.core.warnings,
	}
	received := bundleIn(state, f.kept)
	if received == nil {
		if state.Activation == 0 {
			return next, nil
		}
		var err error
		if received, err = f.fetch(ctx, conn, state); err != nil {
			return nil, err
		}
	}
	f.kept, next.values = received, received.values
	return next, nil
}

func (f *feed) fetch(ctx context.Context, conn *connection, state *state) (*bundle, error) {
	for bytes := []byte{}; ; {
		chunk, err := conn.ask(ctx, request{
			"op": "snapshot", "group": f.group, "activation": state.Activation, "offset": len(bytes),
		})
		if err != nil {
			return nil, err
		}
		switch bytes = append(bytes, chunk.Bytes...); {
		case len(bytes) > bundleMaxBytes:
			return nil, fmt.Errorf("the agent sent a bundle of more than %d bytes", bundleMaxBytes)
		case chunk.Last:
			return decodeBundle(bytes, state.Digest)
		case len(chunk.Bytes) == 0:
			return nil, errors.New("the agent sent an empty bundle chunk")
		}
	}
}

func (f *feed) acknowledge(result outcome) {
	if current := f.core.snapshot(); result.phase == phaseApplied && result.activation == current.activation {
		f.secrets.noteOutcome(current.digest, result.err == nil)
	}
	fields := request{"op": "ack", "activation": result.activation, "phase": result.phase, "outcome": "ok"}
	if result.err != nil {
		// Masking comes first, because a cut could leave the start of a secret. CBOR text must be UTF-8.
		reason := strings.ToValidUTF8(f.secrets.mask(result.err.Error(), nil), "\uFFFD")
		fields["outcome"] = "rejected"
		fields["reason"] = fmt.Sprintf("%.*s", reasonMaxLength, cmp.Or(reason, "the error has no message"))
	} else if keys := f.core.restarts.list(); result.phase == phaseApplied && len(keys) > 0 {
		fields["restartRequired"] = keys
	}
	conn := f.current.Load()
	if conn == nil {
		return
	}
	fields["group"] = f.group
	// Without a resolver, only the core calls this method, and it holds mu.
	if c := f.core; f.resolver == nil && result.phase == phaseApplied {
		c.withdrawal = nil
		if len(c.prepareListeners) == 0 && len(c.binders) == 0 {
			plain := maps.Clone(fields)
			// The declaration ends with its connection, which then sends nothing.
			c.withdrawal = func() { conn.tell(plain) }
			fields["passive"] = true
		}
	}
	conn.tell(fields)
}

// tell drops the request while there is no connection. The next hello shows what is still owed.
func (f *feed) tell(fields request) {
	if conn := f.current.Load(); conn != nil {
		fields["group"] = f.group
		conn.tell(fields)
	}
}

func (f *feed) report(revision int64, metric string, value float64) {
	f.metrics.add(revision, metric, value)
}

func (f *feed) flush() {
	if f.current.Load() == nil {
		return
	}
	flushed, timeout := make(chan struct{}), time.After(flushTimeout)
	select {
	case f.flushes <- flushed:
		select {
		case <-flushed:
		case <-timeout:
		}
	case <-timeout:
	}
}

// close waits for the feed's goroutine, which ends with the core's context.
func (f *feed) close() { <-f.stopped }
