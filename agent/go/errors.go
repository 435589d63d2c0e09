package konorkestra

import (
	"errors"
	"fmt"
)

// Test for these errors with [errors.Is].
var (
	ErrUnreachable      = errors.New("the agent is unreachable")
	ErrDenied           = errors.New("this user cannot access the agent's socket")
	ErrGroupUnknown     = errors.New("the agent does not serve the group")
	ErrNoRevision       = errors.New("the group has no revision on this node yet")
	ErrSecretUnresolved = errors.New("cannot resolve the secret")
	ErrInvalidValue     = errors.New("invalid value")
	ErrListenerRunning  = errors.New("a listener is still running")
	ErrClosed           = errors.New("the client is closed")
)

// AgentError is an error response of the agent.
type AgentError struct {
	// Code is a code from the error reference, such as KONOR_SOCKET_MALFORMED.
	Code    string `cbor:"code"`
	Message string `cbor:"message"`
}

func (e *AgentError) Error() string { return fmt.Sprintf("%s (%s)", e.Message, e.Code) }

// Is matches [ErrGroupUnknown].
func (e *AgentError) Is(target error) bool {
	return target == ErrGroupUnknown && e.Code == "KONOR_SOCKET_GROUP_UNKNOWN"
}

func codeOf(err error) string {
	if refusal, ok := errors.AsType[*AgentError](err); ok {
		return refusal.Code
	}
	return ""
}
