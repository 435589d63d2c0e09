package konorkestra

import (
	"errors"
	"log/slog"
	"net/netip"
	"strings"
	"testing"
	"time"
)

type database struct{ Host, User string }

type embedded struct{ Debug bool }

type config struct {
	embedded
	RateLimit  uint8
	APIVersion string
	AllowedIPs []netip.Addr `konor:"allowed.ips"`
	Timeout    time.Duration
	DB         *database
	Weights    map[string]float64
	Skipped    int `konor:"-"`
}

func (c config) Validate() error {
	if c.RateLimit == 0 {
		return errors.New("the limit must be positive")
	}
	return nil
}

func TestBindDecodesOverDefaults(t *testing.T) {
	defaults := config{RateLimit: 1, Timeout: time.Second, DB: &database{"localhost", "app"}}
	konor := testClient(t, values{
		"debug": true, "rate-limit": 5, "api-version": "v2", "allowed.ips": []string{"127.0.0.1"},
		"db": values{"host": "db1"}, "weights": values{"a": 1}, "skipped": 1, "-": 1,
	})
	bound := must(Bind(konor.Client, defaults))
	expect(t, *bound.Load(), config{
		embedded{true}, 5, "v2", []netip.Addr{netip.MustParseAddr("127.0.0.1")}, time.Second,
		&database{"db1", "app"}, map[string]float64{"a": 1}, 0,
	})
	expect(t, konor.Push(nil), nil)
	expect(t, *bound.Load(), config{RateLimit: 1, Timeout: time.Second, DB: &database{"localhost", "app"}})
}

func TestBindRejectsInvalidRevisions(t *testing.T) {
	konor := testClient(t, values{"rate-limit": 5})
	bound := must(Bind(konor.Client, config{RateLimit: 1}))
	for message, invalid := range map[string]values{
		"rate-limit does not fit the type uint8":          {"rate-limit": 256},
		"db.host does not fit the type string":            {"db": values{"host": nil}},
		"allowed.ips[0] does not fit the type netip.Addr": {"allowed.ips": []string{"hunter2"}},
		"the limit must be positive":                      {"rate-limit": 0},
	} {
		for _, err := range []error{konor.Prepare(invalid), konor.Push(invalid)} {
			expect(t, errors.Is(err, ErrInvalidValue), true)
			expect(t, err.Error(), "invalid value: "+message)
		}
		// An agent can also activate without a prepare round, for example in a rollback.
		konor.core.change(must(konor.next(invalid)), 0)
		expect(t, bound.Load().RateLimit, 5)
		expect(t, konor.Int("rate-limit", 0), 5)
		expect(t, konor.Snapshot().Stale(), true)
	}
	expect(t, konor.Push(values{"rate-limit": 6}), nil)
	expect(t, konor.Snapshot().Stale(), false)
	expectError(t, konor.Snapshot().Decode(config{}), "must be a pointer to a struct")
}

type Common struct {
	*Common
	Region string
}

func TestBindSkipsNoField(t *testing.T) {
	type spelled struct {
		*Common
		Name               string `konor:"name,omitempty"`
		Port               int    `konor:"db.port"`
		Pool               int    `mapstructure:"max_conns"`
		Password           string `json:"-"`
		RateLimit, MaxIdle int
		UserName, Username string
	}
	defaults := spelled{Common: &Common{Region: "default"}}
	konor := testClient(t, values{
		"region": "eu", "name": "shop", "db": values{"port": 1}, "max_conns": 2, "password": "p",
		"rateLimit": 3, "MAX_IDLE": 4, "username": "u",
	})
	bound := must(Bind(konor.Client, defaults))
	expect(t, *bound.Load(), spelled{&Common{Region: "eu"}, "shop", 1, 2, "p", 3, 4, "", "u"})
	expect(t, defaults.Region, "default")
	expectError(t, konor.Push(values{"rateLimit": 1, "RATE_LIMIT": 2}), "both RATE_LIMIT and rateLimit match")
	expect(t, konor.Push(values{"db.port": 5, "db": values{"port": 6}, "rate-limit": 7, "rateLimit": 8}), nil)
	expect(t, *bound.Load(), spelled{Common: defaults.Common, Port: 5, RateLimit: 7})
}

func TestDecodeReportsWhatItCannotSet(t *testing.T) {
	konor := testClient(t, values{"debug": true, "db.host": "h", "limit": 1, "LIMIT": 2, "hidden": 3, "other": 4})
	snapshot := konor.Snapshot()
	expectError(t, snapshot.Decode(&struct{ *embedded }{}), "an unexported pointer embeds the field Debug")
	expectError(t, snapshot.Decode(&struct {
		Limit int `konor:"limit,required"`
	}{}), `unknown option "required"`)
	expectError(t, snapshot.Decode(&struct {
		limit int `konor:"limit"`
	}{}), "is not exported")

	var log strings.Builder
	snapshot.warnings.logger = slog.New(slog.NewTextHandler(&log, nil))
	var target struct {
		DB            database
		Limit, hidden int
	}
	for range 2 {
		expect(t, snapshot.Decode(&target), nil)
	}
	expect(t, strings.Count(log.String(), "\n"), 3)
	for _, key := range []string{"db.host", "LIMIT", "hidden"} {
		expect(t, strings.Contains(log.String(), "key="+key), true)
	}
}
