package konorkestra

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"
)

type values = map[string]any

func testClient(t *testing.T, initial values) *TestClient {
	konor := NewTestClient(initial)
	t.Cleanup(func() { konor.Close() })
	return konor
}

func expect[T any](t *testing.T, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %#v, want %#v", got, want)
	}
}

func expectError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got the error %v, want one with %q", err, text)
	}
}

func TestTypedReads(t *testing.T) {
	konor := testClient(t, values{"n": 2.0, "ratio": 0.5, "on": true, "name": "a"})
	expect(t, konor.Int("n", 0), 2)
	expect(t, konor.Float("n", 0), 2)
	expect(t, konor.Bool("on", false), true)
	expect(t, konor.Text("name", ""), "a")
	expect(t, konor.Int("ratio", 7), 7)
	expect(t, konor.Text("absent", "x"), "x")
	expect(t, fmt.Sprint(konor.Snapshot()), "test revision 1")
}

func TestDurations(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"250ms": 250 * time.Millisecond, "1.5s": 1500 * time.Millisecond, "1h30m": 90 * time.Minute,
		"2d": 48 * time.Hour, "": -1, "5": -1, "s": -1, "1.2.3s": -1, "1s!": -1, "999999d": -1,
		"250µs": 250 * time.Microsecond, "500us": 500 * time.Microsecond, "100ns": 100, "0": 0, "+1m": time.Minute,
		"-1d1s": -24*time.Hour - time.Second, "-": -1, "--1s": -1, "1h-1s": -1, "2562047h1h": -1,
		"2562047h1ns": 2562047*time.Hour + 1,
	} {
		expect(t, testClient(t, values{"wait": text}).Duration("wait", -1), want)
	}
	expect(t, testClient(t, values{"wait": 0}).Duration("wait", -1), 0)
}

func TestReadsNeitherAllocateNorLock(t *testing.T) {
	konor := testClient(t, values{"n": 1000, "on": true, "name": "a", "wait": "1h30m", "db": values{"a": 1}})
	bound := must(Bind(konor.Client, struct{ N int }{}))
	konor.core.mu.Lock()
	defer konor.core.mu.Unlock()
	expect(t, testing.AllocsPerRun(100, func() {
		for _, key := range [...]string{"n", "on", "name", "wait", "db", "absent"} {
			konor.Get(key)
			konor.Int(key, 0)
			konor.Float(key, 0)
			konor.Bool(key, false)
			konor.Text(key, "")
			konor.Duration(key, 0)
		}
		bound.Load()
	}), 0)
}

func TestSnapshotsAreAtomic(t *testing.T) {
	konor := testClient(t, values{"a": 0, "b": 0})
	var readers sync.WaitGroup
	for range 2 {
		readers.Go(func() {
			for last := 0; last < 200; runtime.Gosched() {
				snapshot := konor.Snapshot()
				last = snapshot.Int("a", 0)
				expect(t, snapshot.Int("b", -1), last)
			}
		})
	}
	for n := range 201 {
		expect(t, konor.Push(values{"a": n, "b": n}), nil)
	}
	readers.Wait()
}

func TestFailingListenersRejectAndLaterOnesStillRun(t *testing.T) {
	konor := testClient(t, nil)
	broken, calls := errors.New("broken"), 0
	remove := konor.OnChange(func(_ context.Context, change Change) error {
		if change.Has("exit") {
			runtime.Goexit()
		}
		if change.Has("panic") {
			panic("no pool")
		}
		return broken
	})
	konor.OnChange(func(context.Context, Change) error { calls++; return nil })
	expect(t, errors.Is(konor.Push(values{"a": 1}), broken), true)
	expectError(t, konor.Push(values{"panic": 1}), "panic: no pool")
	expectError(t, konor.Push(values{"exit": 1}), "exited")
	remove()
	expect(t, konor.Push(nil), nil)
	expect(t, calls, 4)
}

func TestRejectedCandidateChangesNothing(t *testing.T) {
	konor := testClient(t, values{"n": 1})
	konor.OnPrepare(func(_ context.Context, change Change) error {
		return fmt.Errorf("%d is too high", change.Next.Int("n", 0))
	})
	expectError(t, konor.Prepare(values{"n": 2}), "2 is too high")
	expectError(t, konor.Push(values{"n": 3}), "3 is too high")
	expect(t, konor.Int("n", 0), 1)
}

func TestTestClientListsRestartKeys(t *testing.T) {
	konor := testClient(t, values{"port": 1})
	konor.OnChange(func(_ context.Context, change Change) error { change.RequireRestart("port"); return nil })
	expect(t, konor.Push(values{"port": 2}), nil)
	expect(t, konor.RestartRequired(), []string{"port"})
}

func TestLateListenerReceivesWhatItMissed(t *testing.T) {
	konor := testClient(t, values{"a": 1, "b": 1})
	expect(t, konor.Push(values{"a": 2, "b": 1}), nil)
	expect(t, konor.Push(values{"a": 2, "c": 1}), nil)
	changes := make(chan Change, 1)
	konor.OnChange(func(_ context.Context, change Change) error { changes <- change; return nil })
	expect(t, (<-changes).Keys, []KeyChange{{"a", Changed}, {"b", Removed}, {"c", Added}})
}

func TestChangesMergeBehindSlowListener(t *testing.T) {
	konor := testClient(t, values{"n": 0})
	changes := make(chan Change)
	konor.OnChange(func(_ context.Context, change Change) error { changes <- change; return nil })
	for n := 1; n <= 100; n++ {
		konor.core.change(must(konor.next(values{"n": n})), 0)
	}
	expect(t, konor.Int("n", 0), 100)
	count := 0
	for last := 0; last < 100; count++ {
		change := <-changes
		expect(t, change.Previous.Int("n", -1), last)
		last = change.Next.Int("n", -1)
	}
	expect(t, count <= waitingMax+1, true)
}

func TestCloseCancelsRunningListener(t *testing.T) {
	konor := testClient(t, nil)
	running, pushed := make(chan bool), make(chan error)
	konor.OnChange(func(ctx context.Context, _ Change) error { close(running); <-ctx.Done(); return ctx.Err() })
	go func() { pushed <- konor.Push(values{"n": 1}) }()
	<-running
	expect(t, konor.Close(), nil)
	expect(t, <-pushed, ErrClosed)
	expect(t, konor.Int("n", 0), 1)
}

func TestStaleListenersAndMeasurements(t *testing.T) {
	konor := testClient(t, nil)
	turns := make(chan bool)
	konor.OnStale(func(stale bool) { turns <- stale })
	for _, stale := range []bool{true, false} {
		konor.SetStale(stale)
		expect(t, <-turns, stale)
	}
	konor.Report("errorRate", 0.5)
	konor.Report("not a name", 1)
	expect(t, konor.Reported(), []Measurement{{"errorRate", 0.5}})
	konor.ReportHealth(ErrClosed)
	expect(t, konor.Unhealthy(), ErrClosed.Error())
}
