package api

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestWithWaveSendsTheWaveAsJSON(t *testing.T) {
	received := make(chan string, 1)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, request *http.Request) {
		body, _ := io.ReadAll(request.Body)
		received <- request.Header.Get("Content-Type") + " " + string(body)
	}))
	defer server.Close()
	client, err := NewClient(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	response, err := client.PostGroupsNameRolloutPromote(t.Context(), "web", nil, WithWave(2))
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if got, want := <-received, `application/json {"wave":2}`; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
