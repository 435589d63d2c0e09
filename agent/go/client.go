// Package konorkestra reads a group's configuration from the agent on the same node, and acknowledges or
// rejects each change.
//
//	konor, err := konorkestra.Connect(ctx, "payments-prod", "billing")
//	if err != nil {
//		return err
//	}
//	defer konor.Close()
//	limit := konor.Int("rate-limit", 100)
package konorkestra

import (
	"context"
	"time"
)

// closeTimeout limits how long Close waits for a listener that ignores its context.
const closeTimeout = 5 * time.Second

// Client is a process's view of one group. It is safe for concurrent use. Reads take no lock and allocate
// nothing. They return the last good values while the agent is unreachable, and after Close.
type Client struct {
	core      *core
	transport transport
}

// transport connects a core to the agent, or to a test.
type transport interface {
	report(revision int64, metric string, value float64)
	reportHealth(reason string)
	isCounting() bool
	countRequest(revision int64, origin requestOrigin, result requestResult)
	timeSuccess(revision int64, origin requestOrigin, duration time.Duration)
	isCountingRoutes() bool
	countRoute(revision int64, name routeName, result requestResult)
	// flush waits briefly until the agent has received every acknowledgement.
	flush()
	close()
}

// Connect registers the process for a group. All instances of a program share the process name.
//
// Connect waits ten seconds for the group's values, and then fails, unless [WithoutRequire] is set or
// KONOR_REQUIRE is false. ctx limits only this call. The client runs until [Client.Close].
func Connect(ctx context.Context, group, process string, options ...Option) (*Client, error) {
	feed := startFeed(newSettings(group, process, options))
	client := &Client{core: feed.core, transport: feed}
	if err := feed.await(ctx); err != nil {
		client.Close()
		return nil, err
	}
	feed.core.handOver()
	return client, nil
}

// Snapshot returns all values of the current revision. Read related values from the same snapshot.
func (c *Client) Snapshot() *Snapshot { return c.core.snapshot() }

// Get calls [Snapshot.Get] on the current snapshot.
func (c *Client) Get(key string) (any, bool) { return c.Snapshot().Get(key) }

// Bool calls [Snapshot.Bool] on the current snapshot.
func (c *Client) Bool(key string, fallback bool) bool { return c.Snapshot().Bool(key, fallback) }

// Int calls [Snapshot.Int] on the current snapshot.
func (c *Client) Int(key string, fallback int) int { return c.Snapshot().Int(key, fallback) }

// Float calls [Snapshot.Float] on the current snapshot.
func (c *Client) Float(key string, fallback float64) float64 {
	return c.Snapshot().Float(key, fallback)
}

// Text calls [Snapshot.Text] on the current snapshot.
func (c *Client) Text(key, fallback string) string { return c.Snapshot().Text(key, fallback) }

// Duration calls [Snapshot.Duration] on the current snapshot.
func (c *Client) Duration(key string, fallback time.Duration) time.Duration {
	return c.Snapshot().Duration(key, fallback)
}

// OnPrepare calls the listener before each activation, while the snapshot is still unchanged.
func (c *Client) OnPrepare(listener Listener) (remove func()) { return c.core.onPrepare(listener) }

// OnChange calls the listener after the snapshot has changed. A listener that is added while the program
// starts first receives the changes since Connect, as one change.
func (c *Client) OnChange(listener Listener) (remove func()) { return c.core.onChange(listener) }

// OnStale calls the listener when the values become stale or fresh, in sequence with the other listeners.
func (c *Client) OnStale(listener func(stale bool)) (remove func()) { return c.core.onStale(listener) }

// Report records a measurement for a policy's health checks. The client sends the mean of each second, and
// drops it while the agent is unreachable. Report never waits for the agent.
func (c *Client) Report(metric string, value float64) {
	if snapshot := c.Snapshot(); snapshot.activation > 0 {
		c.transport.report(snapshot.revision, metric, value)
	}
}

// Close announces a graceful shutdown, and releases the socket and all goroutines. It cancels the context of
// a running listener, and returns [ErrListenerRunning] if that listener does not return within five seconds.
// A listener must therefore call Close in a new goroutine. Calling Close again is safe.
func (c *Client) Close() error {
	c.core.close()
	c.transport.close()
	select {
	case <-c.core.stopped:
		return nil
	case <-time.After(closeTimeout):
		return ErrListenerRunning
	}
}
