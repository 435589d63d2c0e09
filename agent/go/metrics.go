package konorkestra

import (
	"log/slog"
	"math"
	"regexp"
	"sync"
	"time"
)

const (
	reportInterval = time.Second
	metricsMax     = 64
	safeIntegerMax = 1<<53 - 1
)

var metricName = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9._-]{0,63}$`)

type series struct{ count, sum float64 }

// metrics collects measurements, and sends their means.
type metrics struct {
	logger *slog.Logger
	send   func(request)

	mu       sync.Mutex
	series   map[string]series
	revision int64
	since    time.Time
	warned   sync.Once
}

func isMeasurable(metric string, value float64) bool {
	return math.Abs(value) <= safeIntegerMax && metricName.MatchString(metric)
}

func (m *metrics) add(revision int64, metric string, value float64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	// A measurement from before a change says nothing about the new revision.
	if revision != m.revision {
		m.sendMeans()
		m.revision = revision
	}
	known, found := m.series[metric]
	if !isMeasurable(metric, value) || !found && len(m.series) >= metricsMax {
		m.warned.Do(func() {
			m.logger.Warn("dropped a measurement: expected a name such as errorRate, a finite number up to 2^53, "+
				"and at most 64 names", "metric", metric)
		})
		return
	}
	if m.series == nil {
		m.series, m.since = map[string]series{}, time.Now()
	}
	m.series[metric] = series{known.count + 1, known.sum + value}
}

func (m *metrics) flush() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.sendMeans()
}

func (m *metrics) sendMeans() {
	// Older measurements date from an outage of the agent, and would distort a health check.
	if m.series != nil && time.Since(m.since) < responseTimeout {
		means := map[string]float64{}
		for metric, one := range m.series {
			// The protocol rejects a negative zero, which adding 0 removes.
			means[metric] = one.sum/one.count + 0
		}
		m.send(request{"op": "report", "revision": m.revision, "metrics": means})
	}
	m.series = nil
}
