// This program is the Go client of the SDK conformance suite. agent/conformance/README.md specifies it.
package main

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	konorkestra "konorkestra/sdk"
)

var (
	group, process = os.Args[1], os.Args[2]
	lastChange     atomic.Value
	turns          = make(chan string, 4096)
)

func main() {
	konor := connect(process)
	lastChange.Store("none")
	if process != "passive" && process != "with-secrets" {
		addValidator(konor, "listener")
	}
	konor.OnChange(apply)
	fmt.Println("ready")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan() && lines.Text() != "close"; {
		command, argument, _ := strings.Cut(lines.Text(), " ")
		fmt.Println(respond(konor, command, argument))
	}
	check(konor.Close())
	fmt.Println("closed")
}

func connect(name string) *konorkestra.Client {
	options := []konorkestra.Option{
		konorkestra.WithConnectTimeout(500 * time.Millisecond), konorkestra.WithSettle(100 * time.Millisecond),
	}
	switch name {
	default:
		options = append(options, konorkestra.WithoutRequire())
	case "plain":
		options = nil
	case "with-secrets":
		count := 0
		options = append(options, konorkestra.WithConnectTimeout(time.Minute),
			konorkestra.WithSecretResolver(func(_ context.Context, reference string) (string, error) {
				if reference == "test:missing" {
					return "", errors.New("no such secret")
				}
				if count == 7 {
					return "", errors.New("the store is down")
				}
				count++
				return fmt.Sprintf("secret-%s-%d", strings.TrimPrefix(reference, "test:"), count), nil
			}))
	}
	konor, err := konorkestra.Connect(context.Background(), group, name, options...)
	check(err)
	return konor
}

func addValidator(konor *konorkestra.Client, kind string) {
	if kind == "binding" {
		_, err := konorkestra.Bind(konor, struct{}{})
		check(err)
		return
	}
	konor.OnPrepare(func(_ context.Context, change konorkestra.Change) error {
		return refusal(change.Next, "refuse-before")
	})
}

func refusal(snapshot *konorkestra.Snapshot, key string) error {
	if reason, found := snapshot.Get(key); found {
		return fmt.Errorf("%v", reason)
	}
	return nil
}

func apply(_ context.Context, change konorkestra.Change) error {
	var keys []string
	for _, one := range change.Keys {
		keys = append(keys, fmt.Sprintf("%s:%s", one.Kind, one.Key))
	}
	lastChange.Store(strings.Join(keys, " "))
	select {
	case turns <- change.Next.Text("turn", ""):
	default:
	}
	if err := refusal(change.Next, "refuse-after"); err != nil {
		return err
	}
	change.RequireRestart("at-start")
	switch change.Next.Text(process, "") {
	case "refuse":
		return fmt.Errorf("%s was told to refuse", process)
	case "hang":
		select {}
	case "die":
		os.Exit(1)
	}
	return nil
}

func respond(konor *konorkestra.Client, command, argument string) any {
	count, _ := strconv.Atoi(argument)
	switch command {
	case "get":
		value, found := konor.Get(argument)
		if !found {
			return "missing"
		}
		text, err := json.Marshal(value)
		check(err)
		return string(text)
	case "state":
		snapshot := konor.Snapshot()
		freshness := map[bool]string{true: "stale", false: "fresh"}[snapshot.Stale()]
		return fmt.Sprint(snapshot.Revision(), snapshot.Activation(), " ", freshness)
	case "changes":
		return lastChange.Load()
	case "health":
		var problem error
		if argument != "ok" {
			problem = fmt.Errorf("%s", argument)
		}
		konor.ReportHealth(problem)
		return "done"
	case "request":
		if word, route, hasRoute := strings.Cut(argument, " "); hasRoute {
			konor.CountRoute(route, word == "ok")
		} else {
			konor.CountRequest(word == "ok")
		}
		return "done"
	case "took":
		words := strings.Fields(argument)
		duration, err := time.ParseDuration(words[0] + "ms")
		check(err)
		if len(words) > 2 {
			konor.CountRoute(words[2], words[1] == "ok")
		} else {
			konor.CountTimedRequest(words[1] == "ok", duration)
		}
		return "done"
	case "respond":
		code, rest, _ := strings.Cut(argument, " ")
		url, delayMs, _ := strings.Cut(rest, " ")
		delay, _ := time.ParseDuration(delayMs + "ms")
		status, _ := strconv.Atoi(code)
		handler := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(status)
			w.(http.Flusher).Flush()
			time.Sleep(delay)
		})
		konor.Middleware(handler).ServeHTTP(httptest.NewRecorder(), httptest.NewRequest("GET", cmp.Or(url, "/"), nil))
		return "done"
	case "add":
		addValidator(konor, argument)
		return "done"
	case "hear":
		return <-turns
	case "time":
		timeReads(konor, count)
		return timeReads(konor, count)
	case "connect":
		for range count {
			check(connect(process + "-more").Close())
		}
		return "done"
	}
	return "unknown command"
}

func timeReads(konor *konorkestra.Client, count int) float64 {
	start := time.Now()
	for range count {
		konor.Int("rate-limit", 0)
	}
	return float64(time.Since(start)) / float64(cmp.Or(count, 1))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
