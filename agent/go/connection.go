package konorkestra

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"time"

	"github.com/fxamacker/cbor/v2"
)

const (
	frameMaxBytes   = 2 << 20
	responseTimeout = 10 * time.Second
	// queueMax limits the events that wait for a bundle, and the requests that wait for the socket.
	queueMax = 256
)

// state is the protocol's STATE.
type state struct {
	Revision   int64           `cbor:"revision"`
	Activation int64           `cbor:"activation"`
	Digest     string          `cbor:"digest"`
	Stale      bool            `cbor:"stale"`
	OwesAck    bool            `cbor:"owesAck"`
	DeadlineMs float64         `cbor:"deadlineMs"`
	Bundle     []byte          `cbor:"bundle"`
	Delta      cbor.RawMessage `cbor:"delta"`
	Values     cbor.RawMessage `cbor:"values"`
}

// frame has the fields of all responses and events.
type frame struct {
	state
	ID        int64             `cbor:"id"`
	OK        bool              `cbor:"ok"`
	Error     AgentError        `cbor:"error"`
	Event     string            `cbor:"event"`
	Group     string            `cbor:"group"`
	Groups    map[string]*state `cbor:"groups"`
	Bytes     []byte            `cbor:"bytes"`
	Last      bool              `cbor:"last"`
	Stop      bool              `cbor:"stop"`
	Routes    bool              `cbor:"routes"`
	Durations bool              `cbor:"durations"`
}

type request map[string]any

// connection belongs to one goroutine. Other goroutines may only call tell.
type connection struct {
	socket net.Conn
	// frames is closed after readErr is set.
	frames  chan *frame
	readErr error
	outbox  chan request
	events  []*frame
	lastID  int64
	heardAt time.Time
}

func dial(ctx context.Context, path string) (*connection, error) {
	socket, err := new(net.Dialer).DialContext(ctx, "unix", path)
	if errors.Is(err, fs.ErrPermission) {
		return nil, fmt.Errorf("%w: add the user to the file's group, or start the agent with --socket-group: %w",
			ErrDenied, err)
	}
	if err != nil {
		return nil, fmt.Errorf(`%w: start "konor agent", or set KONOR_SOCKET to its socket: %w`, ErrUnreachable, err)
	}
	c := &connection{socket: socket, frames: make(chan *frame), outbox: make(chan request, queueMax)}
	go func() {
		defer close(c.frames)
		for reader := bufio.NewReader(socket); ; {
			next, err := readFrame(reader)
			if err != nil {
				c.readErr = fmt.Errorf("%w: the connection ended: %w", ErrUnreachable, err)
				return
			}
			c.frames <- next
		}
	}()
	return c, nil
}

func readFrame(reader io.Reader) (*frame, error) {
	var size uint32
	if err := binary.Read(reader, binary.BigEndian, &size); err != nil {
		return nil, err
	}
	if size > frameMaxBytes {
		return nil, fmt.Errorf("a frame of %d bytes exceeds the limit of %d", size, frameMaxBytes)
	}
	body, next := make([]byte, size), new(frame)
	if _, err := io.ReadFull(reader, body); err != nil {
		return nil, err
	}
	return next, decoder.Unmarshal(body, next)
}

// close returns when the reading goroutine has ended.
func (c *connection) close() {
	c.socket.Close()
	for range c.frames {
	}
}

// tell queues a request whose response does not matter. A full queue ends the connection, and the next
// hello then shows what is still owed.
func (c *connection) tell(fields request) {
	select {
	case c.outbox <- fields:
	default:
		c.socket.Close()
	}
}

func (c *connection) send(fields request) error {
	c.lastID++
	fields["id"] = c.lastID
	body, err := encoder.Marshal(fields)
	if err != nil {
		return err
	}
	if err = c.socket.SetWriteDeadline(time.Now().Add(responseTimeout)); err == nil {
		_, err = c.socket.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...))
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	return nil
}

// ask sends the queued requests and then this one, and waits for its response.
func (c *connection) ask(ctx context.Context, fields request) (*frame, error) {
	for len(c.outbox) > 0 {
		if err := c.send(<-c.outbox); err != nil {
			return nil, err
		}
	}
	if err := c.send(fields); err != nil {
		return nil, err
	}
	for id, timeout := c.lastID, time.After(responseTimeout); ; {
		var err error
		select {
		case next := <-c.frames:
			if next != nil && next.ID == id {
				if c.heardAt = time.Now(); !next.OK {
					return nil, &next.Error
				}
				return next, nil
			}
			err = c.receive(next)
		case queued := <-c.outbox:
			err = c.send(queued)
		case <-timeout:
			err = fmt.Errorf("%w: no response to %s in time", ErrUnreachable, fields["op"])
		case <-ctx.Done():
			err = ctx.Err()
		}
		if err != nil {
			return nil, err
		}
	}
}

// receive handles a frame that no caller waits for. A nil frame is the end of the connection.
func (c *connection) receive(next *frame) error {
	if next == nil {
		return c.readErr
	}
	c.heardAt = time.Now()
	if next.Event != "" {
		if c.events = append(c.events, next); len(c.events) > queueMax {
			return errors.New("too many events are waiting for a bundle")
		}
		return nil
	}
	switch next.Error.Code {
	case "", "KONOR_SOCKET_STALE_ACK", "KONOR_SOCKET_REPORT_REFUSED", "KONOR_SOCKET_REPORTS_FAST",
		"KONOR_SOCKET_OP_UNKNOWN":
		return nil
	}
	return &next.Error
}
