package konorkestra

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"unicode/utf8"
)

func muxOf(pattern string, handler http.Handler) *http.ServeMux {
	mux := http.NewServeMux()
	mux.Handle(pattern, handler)
	return mux
}

func TestARouteHasOneNameForEveryOutcome(t *testing.T) {
	type handler = http.Handler
	type wrapper = func(handler) handler
	const pay = "POST /t/{tenant}/carts/{id}"
	const path, mounted = "POST /t/*/carts/*", "POST .../carts/{id} POST /t/*"
	passing := func(next handler) handler { return http.HandlerFunc(next.ServeHTTP) }
	copying := func(next handler) handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { next.ServeHTTP(w, r.Clone(r.Context())) })
	}
	stripping := func(next handler) handler { return muxOf("/t/7/", http.StripPrefix("/t/7", next)) }
	for name, test := range map[string]struct {
		want  string
		build func(count wrapper, h handler) handler
	}{
		"around the mux": {pay, func(count wrapper, h handler) handler {
			return count(muxOf(pay, h))
		}},
		"inside the mux": {pay, func(count wrapper, h handler) handler {
			return muxOf(pay, count(h))
		}},
		"around a chain": {pay, func(count wrapper, h handler) handler {
			return count(passing(muxOf(pay, h)))
		}},
		"around two muxes": {pay, func(count wrapper, h handler) handler {
			return count(muxOf("/t/", muxOf(pay, h)))
		}},
		"around a copy of the request": {path, func(count wrapper, h handler) handler {
			return count(copying(muxOf(pay, h)))
		}},
		"around StripPrefix": {path, func(count wrapper, h handler) handler {
			return count(stripping(muxOf("/carts/{id}", h)))
		}},
		"inside StripPrefix": {mounted, func(count wrapper, h handler) handler {
			return stripping(count(muxOf("/carts/{id}", h)))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			konor := NewTestClient(nil)
			defer konor.Close()
			ctx, leave := context.WithCancel(t.Context())
			defer leave()
			count := func(next handler) handler { return konor.Middleware(next) }
			server := httptest.NewServer(test.build(count, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				switch r.URL.RawQuery {
				case "500":
					w.WriteHeader(500)
				case "panic":
					panic(http.ErrAbortHandler)
				case "leave":
					leave()
					<-r.Context().Done()
				}
			})))
			for id, outcome := range []string{"ok", "500", "panic", "leave"} {
				url := fmt.Sprintf("%s/t/7/carts/%d?%s", server.URL, id, outcome)
				if response, err := server.Client().Do(must(http.NewRequestWithContext(ctx, "POST", url, nil))); err == nil {
					response.Body.Close()
				}
			}
			server.Close()
			if got := konor.Routes(); !reflect.DeepEqual(got, map[string][]bool{test.want: {true, false, false, false}}) {
				t.Errorf("counted %v", got)
			}
		})
	}
}

func TestAnAbandonedRequestCountsUnderItsRouteWhileTheHandlerHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		konor, release := NewTestClient(nil), make(chan struct{})
		defer konor.Close()
		defer close(release)
		ctx, leave := context.WithCancel(t.Context())
		mux := muxOf("/carts/{id}", http.HandlerFunc(func(http.ResponseWriter, *http.Request) { leave(); <-release }))
		go konor.Middleware(mux).ServeHTTP(httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, "GET", "/carts/7", nil))
		synctest.Wait()
		if got := konor.Routes(); !reflect.DeepEqual(got, map[string][]bool{"GET /carts/{id}": {false}}) {
			t.Errorf("counted %v", got)
		}
	})
}

func TestRouteNames(t *testing.T) {
	for _, test := range []struct{ pattern, request, want string }{
		{"GET \t/carts/{id}", "HEAD /carts/7", "HEAD /carts/{id}"},
		{"/carts/{id}", "BREW /carts/a%2Fb", "OTHER /carts/{id}"},
		{"GET example.com/carts/{id}", "GET /carts/7", "GET example.com/carts/{id}"},
		{"/{$}", "GET /", "GET /"},
		{"/files/{name...}", "GET /files/a/7", "GET /files/{name...}"},
		{"/", "GET /carts/7", "GET /carts/*"},
		{"GET /carts/", "GET /carts/7/pay", "GET /carts/*/pay"},
		{"/{language}/{rest...}", "GET /en/carts/7", "GET /en/carts/*"},
		{"/other", "GET /carts/7", "GET /carts/*"},
		// For this redirect, the mux reports the path as its pattern.
		{"/carts/{id}/", "CONNECT /carts/7", "OTHER /carts/*"},
		{"/", "POST /shop.Cart/Add application/grpc", "/shop.Cart/Add"},
		{"/", "POST /carts/7/pay application/grpc", "POST /carts/*/pay"},
	} {
		konor, fields := NewTestClient(nil), append(strings.Fields(test.request), "")
		r := httptest.NewRequest(fields[0], fields[1], nil)
		r.Header.Set("Content-Type", fields[2])
		konor.Middleware(muxOf(test.pattern, http.NotFoundHandler())).ServeHTTP(httptest.NewRecorder(), r)
		if got := konor.Routes(); len(got) != 1 || len(got[test.want]) != 1 {
			t.Errorf("%v: counted %v", test, got)
		}
		konor.Close()
	}
}

func TestNamedWorkIsNotInTheTotal(t *testing.T) {
	konor := NewTestClient(nil)
	defer konor.Close()
	konor.CountRoute("mail", false)
	konor.CountRoute("", true)
	if got := fmt.Sprint(konor.Requests(), konor.Routes()); got != "[true] map[mail:[false]]" {
		t.Errorf("counted %s", got)
	}
	if name := givenRoute("\xff" + strings.Repeat("ü", 300)).Route; !utf8.ValidString(name) || len([]rune(name)) != 200 {
		t.Errorf("the name is %q", name)
	}
}
