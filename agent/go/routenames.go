package konorkestra

import (
	"net/http"
	"regexp"
	"strings"
)

// The names follow "Routes" in docs/reference/socket-protocol.md.
const (
	routeLengthMax = 200
	segmentsMax    = 5
)

var (
	// wordSegment matches a word, or a version such as v2. Any other segment may be an ID.
	wordSegment = regexp.MustCompile(`^(?:[A-Za-z][A-Za-z_.-]{0,31}|v\d{1,2})$`)
	grpcMethod  = regexp.MustCompile(`^/[\w.]+/\w+$`)
	// onlyWildcards matches a pattern such as /{rest...} or /{language}/{rest...}.
	onlyWildcards = regexp.MustCompile(`^[^/]*(?:/\{\w+\})*/\{\w+\.\.\.\}$`)
)

// routeName has one of its fields, or both for a template below a prefix.
type routeName struct {
	// Route is a template or a given name. It may leave the node.
	Route string `cbor:"route,omitempty"`
	// Path may contain an ID or a token. Only its hash leaves the node.
	Path string `cbor:"path,omitempty"`
}

func givenRoute(name string) routeName {
	count := 0
	for at := range name {
		if count++; count > routeLengthMax {
			name = strings.Clone(name[:at])
			break
		}
	}
	return routeName{Route: strings.ToValidUTF8(name, "\uFFFD")}
}

// pathRoute returns "POST /carts/*" for /carts/17.
func pathRoute(method, path string) routeName {
	segments := segmentsOf(path)
	segments = segments[:min(len(segments), segmentsMax)]
	for at, segment := range segments {
		if !wordSegment.MatchString(segment) {
			segments[at] = "*"
		}
	}
	return routeName{Path: methodOf(method) + " /" + strings.Join(segments, "/")}
}

func grpcRoute(path string) routeName {
	if grpcMethod.MatchString(path) {
		return givenRoute(path)
	}
	return pathRoute(http.MethodPost, path)
}

// patternRoute names a request by the pattern of a ServeMux. It fails without a pattern, and for one that may
// hide other routes, such as / or /api/.
func patternRoute(method, path, pattern string) (routeName, bool) {
	// A method may precede the pattern. GET also matches HEAD.
	pattern = pattern[strings.LastIndexAny(pattern[:max(strings.IndexByte(pattern, '/'), 0)], " \t")+1:]
	// Other routers set the field too, and mark a subtree with a star.
	if pattern == "" || strings.HasSuffix(pattern, "/") || strings.HasSuffix(pattern, "*") {
		return routeName{}, false
	}
	hasRest := strings.HasSuffix(pattern, "...}")
	if hasRest && onlyWildcards.MatchString(pattern) {
		return routeName{}, false
	}
	pattern = strings.TrimSuffix(pattern, "{$}")
	_, afterHost, _ := strings.Cut(pattern, "/")
	segments := segmentsOf(path)
	stripped := len(segments) - len(segmentsOf(afterHost))
	if stripped <= 0 || hasRest {
		return givenRoute(methodOf(method) + " " + pattern), true
	}
	// The pattern omits what http.StripPrefix has removed, and that prefix may have IDs.
	name := givenRoute(methodOf(method) + " ..." + pattern)
	name.Path = pathRoute(method, strings.Join(segments[:stripped], "/")).Path
	return name, true
}

// methodOf does not repeat an unknown method, because the client chooses it.
func methodOf(method string) string {
	switch method {
	case "GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS":
		return method
	}
	return "OTHER"
}

// sentPath returns the path as the client sent it, before any handler rewrote the URL.
func sentPath(r *http.Request) string {
	if path, _, _ := strings.Cut(r.RequestURI, "?"); strings.HasPrefix(path, "/") {
		return path
	}
	return r.URL.EscapedPath()
}

func segmentsOf(path string) []string {
	return strings.FieldsFunc(path, func(char rune) bool { return char == '/' })
}
