package client

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"net/url"
	"strings"
	"time"

	"konorkestra/client/api"
)

const (
	reconnectMin = 200 * time.Millisecond
	reconnectMax = 5 * time.Second
	// silenceMax is three heartbeats of a central: a connection that is silent for longer is dead.
	silenceMax   = 45 * time.Second
	lineBytesMax = 64 << 20
	// afterAllEvents makes of an index the position behind the last event of its record.
	afterAllEvents = ".999999999"
)

// EventOptions say which events are wanted. Without After and Ago they begin now.
type EventOptions struct {
	// After is the ID of the last notice that the caller has had.
	After string
	// Ago begins so long before now, as far as history is kept.
	Ago time.Duration
	// Group leaves out what does not concern this group.
	Group string
	// OnBreak is told each time that the connection is lost, or cannot be made again.
	OnBreak func(error)
}

// Notice holds either an Event or a Reset.
type Notice struct {
	// ID is the position to go on from, with [EventOptions.After].
	ID    string
	Event *api.Event
	// Reset says that events are missing here: history was compacted, or the cluster was restored to another
	// timeline. It has groups and nodes as they are now; anything else has to be read anew.
	Reset *api.Reset
}

// Events gives each public event once and in order, and connects again whenever the stream breaks.
// An error is the last thing that it gives: that of the context, a refusal that does not pass by itself,
// or that no central was ever there.
func (c *Client) Events(ctx context.Context, options EventOptions) iter.Seq2[Notice, error] {
	return func(yield func(Notice, error) bool) {
		reader := eventReader{client: c, options: options, position: options.After, began: time.Now()}
		for delay := reconnectMin; ; delay = min(2*delay, reconnectMax) {
			response, err := reader.connect(ctx)
			if err == nil {
				delay = reconnectMin
				if err = reader.read(response, yield); err == nil {
					return
				}
			}
			if ctx.Err() == nil && reader.hasConnected && IsRetryable(err) {
				if options.OnBreak != nil {
					options.OnBreak(err)
				}
				if c.pause(ctx, delay) == nil {
					continue
				}
			}
			if ctx.Err() != nil {
				err = ctx.Err()
			}
			yield(Notice{}, err)
			return
		}
	}
}

type eventReader struct {
	client       *Client
	options      EventOptions
	position     string
	began        time.Time
	hasConnected bool
}

func (r *eventReader) connect(ctx context.Context) (*http.Response, error) {
	asked := Request{Method: http.MethodGet, Path: "/api/v1/events", Query: url.Values{}}
	asked.Header = http.Header{"Accept": {eventStream}}
	if r.options.Group != "" {
		asked.Query.Set("group", r.options.Group)
	}
	if r.position != "" {
		asked.Header.Set("Last-Event-ID", r.position)
	} else if r.options.Ago > 0 {
		// The beginning stays where it was, however long it takes to get the first event.
		ago := r.options.Ago + time.Since(r.began)
		asked.Query.Set("since", fmt.Sprintf("%ds%dms", ago/time.Second, ago.Milliseconds()%1000))
	}
	request, err := asked.build(ctx)
	if err != nil {
		return nil, err
	}
	response, err := requester{r.client}.Do(request)
	if err != nil {
		return nil, err
	}
	if !strings.HasPrefix(response.Header.Get("Content-Type"), eventStream) {
		response.Body.Close()
		return nil, unexpected(response, fmt.Errorf("expected %s", eventStream))
	}
	if index := response.Header.Get("Konor-Index"); r.position == "" && r.options.Ago <= 0 && index != "" {
		// Otherwise a break before the first event would lose what happens during the break.
		r.position = index + afterAllEvents
	}
	if !r.hasConnected {
		// Without an answer the addresses that are known will do.
		_ = r.client.LearnCentrals(ctx)
	}
	r.hasConnected = true
	return response, nil
}

// read hands on the events of one connection (HTML standard, 9.2.6). Nil: the caller wants no more.
func (r *eventReader) read(response *http.Response, yield func(Notice, error) bool) error {
	defer response.Body.Close()
	lines := bufio.NewScanner(watchedBody{response, r.client.silenceMax})
	lines.Buffer(nil, lineBytesMax)
	var id, name string
	var data []string
	for lines.Scan() {
		field, value, _ := strings.Cut(lines.Text(), ":")
		value = strings.TrimPrefix(value, " ")
		switch {
		case field == "id":
			id = value
		case field == "event":
			name = value
		case field == "data":
			data = append(data, value)
		case lines.Text() == "":
			r.moveTo(id)
			if data != nil {
				notice, err := noticeOf(id, name, strings.Join(data, "\n"))
				if err != nil {
					return unexpected(response, err)
				}
				if !yield(notice, nil) {
					return nil
				}
			}
			id, name, data = "", "", nil
		}
	}
	cause := lines.Err()
	if cause == bufio.ErrTooLong {
		return unexpected(response, cause)
	}
	if cause == nil {
		cause = errStreamEnded
	}
	return &UnreachableError{URLs: []string{response.Request.URL.Host}, Err: cause}
}

var errStreamEnded = errors.New("the event stream ended")

// moveTo notes the position, and its index: a central that lags has to catch up before it may go on from there.
func (r *eventReader) moveTo(id string) {
	if id != "" {
		r.position = id
		index, _, _ := strings.Cut(id, ".")
		r.client.centrals.noteIndex(index)
	}
}

func noticeOf(id, name, data string) (Notice, error) {
	notice := Notice{ID: id}
	var err error
	if name == "reset" {
		err = json.Unmarshal([]byte(data), &notice.Reset)
	} else {
		err = json.Unmarshal([]byte(data), &notice.Event)
	}
	return notice, err
}

// watchedBody closes a body from which nothing comes. The time that the caller takes for an event does not count.
type watchedBody struct {
	response   *http.Response
	silenceMax time.Duration
}

func (b watchedBody) Read(buffer []byte) (int, error) {
	timer := time.AfterFunc(b.silenceMax, func() { b.response.Body.Close() })
	defer timer.Stop()
	return b.response.Body.Read(buffer)
}
