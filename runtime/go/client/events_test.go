package client

import (
	"io"
	"net/http"
	"testing"
	"time"
)

func stream(text string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", eventStream)
		io.WriteString(w, text)
		w.(http.Flusher).Flush()
	}
}

// follow gives the notices up to the error, which has to be a denial.
func follow(t *testing.T, c *Client, options EventOptions) []string {
	var told []string
	for notice, err := range c.Events(t.Context(), options) {
		switch {
		case err != nil:
			expect(t, []bool{HasCode(err, CodeDenied)}, true)
		case notice.Reset != nil:
			told = append(told, "reset "+notice.ID)
		default:
			told = append(told, notice.Event.Type)
		}
	}
	return told
}

var denied = refuse(403, CodeDenied, "")

func TestEventsGoOnWhereTheyBroke(t *testing.T) {
	central := play(t,
		at("1-4", stream("retry: 1000\n\n")),
		stream("id: 1-5.0\ndata: {\"type\":\"a\"}\n\nid: 1-6.0\ndata: {\"type\":\"half\"}\n"),
		stream("id: 1-6.0\r\ndata: {\"type\":\"b\"}\r\n\r\n: heartbeat\nid: 1-8.2\n\n"),
		stream("id: 2-3.0\nevent: reset\ndata: {}\n\n"),
		denied,
	)
	expect(t, follow(t, connect(t, Config{URL: central.URL}), EventOptions{}), "a", "b", "reset 2-3.0")
	expect(t, central.seen(header("Last-Event-ID")), "", "1-4"+afterAllEvents, "1-5.0", "1-8.2", "2-3.0")
	expect(t, central.seen(parameter("index")), "", "1-4", "1-5", "1-8", "2-3")
}

func TestASilentStreamIsGivenUp(t *testing.T) {
	silent := func(w http.ResponseWriter, r *http.Request) {
		stream("")(w, r)
		<-r.Context().Done()
	}
	central := play(t, silent, denied)
	c := connect(t, Config{URL: central.URL})
	c.silenceMax = time.Millisecond
	expect(t, follow(t, c, EventOptions{After: "1-1.0"}))
	expect(t, central.seen(header("Last-Event-ID")), "1-1.0", "1-1.0")
}

func TestACentralThatWasNeverThereEndsTheEvents(t *testing.T) {
	var failures []bool
	for _, err := range connect(t, Config{URL: play(t, cutOff).URL}).Events(t.Context(), EventOptions{}) {
		failures = append(failures, IsRetryable(err))
	}
	expect(t, failures, true)
}
