package api

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
)

// WithWave limits PostGroupsNameRolloutPromote to one wave. Central returns 409 if another wave is waiting.
func WithWave(wave int) RequestEditorFn {
	body := fmt.Sprintf(`{"wave":%d}`, wave)
	return func(_ context.Context, request *http.Request) error {
		request.Header.Set("Content-Type", "application/json")
		request.ContentLength = int64(len(body))
		request.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(body)), nil }
		request.Body = io.NopCloser(strings.NewReader(body))
		return nil
	}
}
