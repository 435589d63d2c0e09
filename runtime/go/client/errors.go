package client

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"konorkestra/client/api"
)

// Codes that programs often tell apart. docs/reference/errors has all of them.
const (
	CodeDenied        = "KONOR_ENGINE_DENIED"
	CodeInUse         = "KONOR_ENGINE_IN_USE"
	CodeJobFailed     = "KONOR_API_JOB_FAILED"
	CodeNotFound      = "KONOR_ENGINE_NOT_FOUND"
	CodeRequestNeeded = "KONOR_REQUEST_NEEDED"
	CodeVersionMoved  = "KONOR_ENGINE_VERSION_MOVED"
)

// RefusedError is a problem (RFC 9457) that a central answered.
type RefusedError struct {
	api.Problem
	// Job is set with [CodeJobFailed], which answers a write that waited by `Prefer: wait`.
	Job *api.Job

	retryAfter time.Duration
}

func (e *RefusedError) Error() string {
	lines := []string{fmt.Sprintf("%s (%s)", e.Detail, e.Code)}
	for _, one := range e.Errors {
		if one.Pointer != nil && !strings.Contains(one.Message, *one.Pointer) {
			one.Message = *one.Pointer + ": " + one.Message
		}
		if !strings.Contains(e.Detail, one.Message) {
			lines = append(lines, "  "+one.Message)
		}
	}
	return strings.Join(lines, "\n")
}

// UnreachableError says that no central answered. A write may have been accepted all the same.
type UnreachableError struct {
	URLs []string
	// Err is what went wrong at the last of them.
	Err error
}

func (e *UnreachableError) Error() string {
	return fmt.Sprintf("cannot reach central at %s: %v", strings.Join(e.URLs, ", "), e.Err)
}

func (e *UnreachableError) Unwrap() error { return e.Err }

// UnexpectedAnswerError is an answer that no central gives: the address leads to something else.
type UnexpectedAnswerError struct {
	URL    string
	Status int
	Err    error
}

func (e *UnexpectedAnswerError) Error() string {
	return fmt.Sprintf("%s returned %d, which is not a valid response from central: %v", e.URL, e.Status, e.Err)
}

func (e *UnexpectedAnswerError) Unwrap() error { return e.Err }

func unexpected(response *http.Response, cause error) error {
	return &UnexpectedAnswerError{URL: response.Request.URL.Redacted(), Status: response.StatusCode, Err: cause}
}

// HasCode tells whether a central refused with this code.
func HasCode(err error, code string) bool {
	refused, ok := errors.AsType[*RefusedError](err)
	return ok && refused.Code == code
}

// IsRetryable tells whether the same request may succeed later: no central answered, or one said so.
func IsRetryable(err error) bool {
	if refused, ok := errors.AsType[*RefusedError](err); ok {
		return refused.Retryable
	}
	_, isUnreachable := errors.AsType[*UnreachableError](err)
	return isUnreachable
}
