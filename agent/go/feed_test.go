package konorkestra

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"
)

// fakeAgent serves fixed values for the group shop, and records the requests after hello.
type fakeAgent struct {
	path     string
	requests chan values
}

func startAgent(t *testing.T, served values) *fakeAgent {
	// The path of t.TempDir can exceed the length limit of a socket.
	folder := must(os.MkdirTemp("", "konor"))
	agent := &fakeAgent{filepath.Join(folder, "s"), make(chan values, 1000)}
	listener := must(net.Listen("unix", agent.path))
	t.Cleanup(func() { listener.Close(); os.RemoveAll(folder) })
	go func() {
		for socket, err := listener.Accept(); err == nil; socket, err = listener.Accept() {
			go agent.serve(socket, must(encoder.Marshal(served)))
		}
	}()
	return agent
}

func (a *fakeAgent) serve(socket net.Conn, bundle []byte) {
	defer socket.Close()
	for size := uint32(0); binary.Read(socket, binary.BigEndian, &size) == nil; {
		asked := mapValues(must(decodeEntries(must(io.ReadAll(io.LimitReader(socket, int64(size)))))), Plain)
		response := values{"id": asked["id"], "ok": true}
		if asked["op"] != "hello" {
			a.requests <- asked
		} else if asked["groups"].([]any)[0].(values)["group"] != "shop" {
			response["ok"], response["error"] = false, AgentError{"KONOR_SOCKET_GROUP_UNKNOWN", "no such group"}
		} else {
			response["groups"] = values{"shop": values{
				"revision": 3, "activation": 1, "digest": digestOf(bundle), "bundle": bundle, "owesAck": true,
			}}
		}
		body := must(encoder.Marshal(response))
		socket.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...))
	}
}

func (a *fakeAgent) connect(t *testing.T, options ...Option) (*Client, error) {
	return Connect(t.Context(), "shop", "web", append([]Option{
		WithSocket(a.path), WithConnectTimeout(time.Hour), WithSettle(time.Hour),
	}, options...)...)
}

func TestCloseLeavesNoGoroutinesOrFiles(t *testing.T) {
	agent := startAgent(t, values{"n": 1})
	openFiles := func() int { files, _ := os.ReadDir("/dev/fd"); return len(files) }
	goroutines, files := runtime.NumGoroutine(), openFiles()
	for range 50 {
		konor := must(agent.connect(t))
		expect(t, konor.Close(), nil)
		expect(t, konor.Close(), nil)
		expect(t, (<-agent.requests)["op"], "bye")
		expect(t, must(agent.connect(t, WithSocket(agent.path+"-none"), WithConnectTimeout(0), WithoutRequire())).Close(), nil)
	}
	// The fake agent's side of the last connection may still be open. The deadline only limits a hang.
	for end := time.Now().Add(time.Minute); runtime.NumGoroutine() > goroutines || openFiles() > files; {
		if runtime.Gosched(); time.Now().After(end) {
			t.Fatalf("leaked %d goroutines and %d files", runtime.NumGoroutine()-goroutines, openFiles()-files)
		}
	}
}

func TestConnectErrors(t *testing.T) {
	agent := startAgent(t, values{"password": values{"$secret": "vault://a"}})
	_, err := agent.connect(t, WithSocket(agent.path+"-none"), WithConnectTimeout(0))
	expect(t, errors.Is(err, ErrUnreachable), true)

	_, err = agent.connect(t, WithSecretResolver(func(context.Context, string) (string, error) { panic("no") }))
	expect(t, errors.Is(err, ErrSecretUnresolved), true)

	ctx, cancel := context.WithCancel(t.Context())
	_, err = Connect(ctx, "shop", "web", WithSocket(agent.path), WithConnectTimeout(time.Hour),
		WithSecretResolver(func(ctx context.Context, _ string) (string, error) {
			cancel()
			<-ctx.Done()
			return "", ctx.Err()
		}))
	expect(t, errors.Is(err, context.Canceled), true)

	feed := startFeed(newSettings("other", "web", []Option{WithSocket(agent.path), WithConnectTimeout(0)}))
	defer feed.core.close()
	for feed.problem.Load() == nil {
		runtime.Gosched()
	}
	expect(t, errors.Is(feed.await(t.Context()), ErrGroupUnknown), true)
}

type quoting struct{ Password string }

func (q quoting) Validate() error {
	return fmt.Errorf("\xff %q %s %s", q.Password, base64.StdEncoding.EncodeToString([]byte(q.Password)),
		strings.Repeat("ü", 2000))
}

func TestFailedBindSendsMaskedRejection(t *testing.T) {
	agent := startAgent(t, values{"password": values{"$secret": "vault://a"}})
	konor := must(agent.connect(t, WithSecretResolver(func(context.Context, string) (string, error) {
		return "hun\"ter\x012", nil
	})))
	defer konor.Close()
	_, err := Bind(konor, quoting{})
	expect(t, errors.Is(err, ErrInvalidValue), true)
	ack := <-agent.requests
	expect(t, ack["outcome"], "rejected")
	expect(t, ack["reason"], any("invalid value: \uFFFD \"•••\" ••• "+strings.Repeat("ü", 997)))
}

func TestShortSecretsAreMaskedAsWords(t *testing.T) {
	expect(t, new(secrets).mask("a a a cat", map[string]string{"short": "a", "empty": ""}), "••• ••• ••• cat")
}

func TestReportsReachAgentBeforeBye(t *testing.T) {
	agent := startAgent(t, values{})
	konor := must(agent.connect(t))
	konor.Report("latencyMs", 12.5)
	konor.Report("latencyMs", math.NaN())
	konor.Close()
	report := <-agent.requests
	expect(t, report["metrics"], any(values{"latencyMs": 12.5}))
	expect(t, report["revision"], any(int64(3)))
	expect(t, (<-agent.requests)["op"], "bye")
}

func TestReportsAreMeansPerRevision(t *testing.T) {
	var sent []string
	m := metrics{send: func(r request) { sent = append(sent, fmt.Sprint(r["revision"], r["metrics"])) }}
	m.add(1, "load", 1)
	m.add(1, "load", 2)
	m.add(2, "load", 9)
	m.flush()
	expect(t, sent, []string{"1 map[load:1.5]", "2 map[load:9]"})
}

func FuzzBundle(f *testing.F) {
	f.Add(must(encoder.Marshal(values{"a": values{"b": 1, "c": 2}, orderKey: values{"a": []any{[]int{1, 0}}}})))
	f.Add([]byte{0xbf, 0x61, 'a', 0x9f, 0x01, 0xff, 0xff})
	f.Fuzz(func(t *testing.T, data []byte) {
		if first, err := decodeBundle(data, digestOf(data)); err == nil {
			second := must(decodeBundle(data, digestOf(data)))
			expect(t, changeBetween(&Snapshot{values: first.values}, &Snapshot{values: second.values}).Keys, nil)
		}
	})
}
