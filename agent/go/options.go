package konorkestra

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"
)

// Option configures [Connect].
type Option func(*settings)

type settings struct {
	group, process, socket string
	require                bool
	connectTimeout, settle time.Duration
	logger                 *slog.Logger
	resolver               SecretResolver
}

// WithSocket sets the agent's socket. The default is KONOR_SOCKET, or else the agent's default path.
func WithSocket(path string) Option { return func(s *settings) { s.socket = path } }

// WithRequire makes Connect fail without the group's values, even if KONOR_REQUIRE is false.
func WithRequire() Option { return func(s *settings) { s.require = true } }

// WithoutRequire lets the program start without the group's values. Connect then returns a client with an
// empty, stale snapshot that keeps trying.
func WithoutRequire() Option { return func(s *settings) { s.require = false } }

// WithConnectTimeout sets how long Connect waits for the values. The default is ten seconds, or two with
// [WithoutRequire].
func WithConnectTimeout(timeout time.Duration) Option {
	return func(s *settings) { s.connectTimeout = max(timeout, 0) }
}

// WithSettle sets how long the process must run with its first values before they count as applied. The
// default is one second.
func WithSettle(settle time.Duration) Option { return func(s *settings) { s.settle = settle } }

// WithLogger sets the logger. The default is [slog.Default]. The client never logs values.
func WithLogger(logger *slog.Logger) Option { return func(s *settings) { s.logger = logger } }

// WithSecretResolver replaces each $secret reference by the resolver's result. A failure rejects the
// revision, and fails Connect if that revision is the first.
func WithSecretResolver(resolver SecretResolver) Option {
	return func(s *settings) { s.resolver = resolver }
}

func newSettings(group, process string, options []Option) settings {
	const unset = -1
	s := settings{group: group, process: process, connectTimeout: unset, settle: time.Second}
	s.require = os.Getenv("KONOR_REQUIRE") != "false"
	for _, option := range options {
		option(&s)
	}
	if s.connectTimeout == unset {
		s.connectTimeout = 2 * time.Second
		if s.require {
			s.connectTimeout = 10 * time.Second
		}
	}
	if s.socket == "" {
		s.socket = defaultSocket(os.Getenv, os.Getuid())
	}
	if s.logger == nil {
		s.logger = slog.Default()
	}
	s.logger = s.logger.With("group", group)
	return s
}

func defaultSocket(getenv func(string) string, uid int) string {
	switch named, folder := getenv("KONOR_SOCKET"), getenv("XDG_RUNTIME_DIR"); {
	case named != "":
		return named
	case uid == 0:
		return "/run/konor/konor.sock"
	case folder != "":
		return filepath.Join(folder, "konor.sock")
	default:
		return fmt.Sprintf("/tmp/konor-%d.sock", uid)
	}
}
