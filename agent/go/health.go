package konorkestra

import (
	"cmp"
	"fmt"
	"strings"
	"sync"
)

// ReportHealth reports why the process does not work, or nil when it works again. A process is healthy until
// it reports otherwise. While it is unhealthy, no change counts as applied and no bake advances. ReportHealth
// never waits for the agent. The client sends only a changed result, and sends it again after a reconnect.
func (c *Client) ReportHealth(problem error) {
	reason := ""
	if problem != nil {
		reason = cmp.Or(problem.Error(), "no reason given")
	}
	c.transport.reportHealth(reason)
}

// health is the last reported result. Its lock also keeps the requests in order.
type health struct {
	mu sync.Mutex
	// reason is empty while the process is healthy.
	reason string
}

func (f *feed) reportHealth(reason string) {
	f.health.mu.Lock()
	defer f.health.mu.Unlock()
	if reason != f.health.reason {
		f.health.reason = reason
		f.tell(f.status(reason))
	}
}

// resendHealth follows a hello, after which the agent assumes that the process is healthy.
func (f *feed) resendHealth() {
	f.health.mu.Lock()
	defer f.health.mu.Unlock()
	if f.health.reason != "" {
		f.tell(f.status(f.health.reason))
	}
}

func (f *feed) status(reason string) request {
	fields := request{"op": "status", "state": "running"}
	if reason != "" {
		text := strings.ToValidUTF8(f.secrets.mask(reason, nil), "\uFFFD")
		fields["unhealthy"] = fmt.Sprintf("%.*s", reasonMaxLength, text)
	}
	return fields
}
