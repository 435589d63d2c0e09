package api

import (
	"fmt"

	"github.com/oapi-codegen/runtime"
)

// pathSegment encodes a parameter of a path, and refuses those that lead to another route: to delete the key ""
// or "." would delete its whole ConfigSet. amend.go makes the generated code call it.
func pathSegment(style string, explode bool, name string, value any, options runtime.StyleParamOptions) (string, error) {
	segment, err := runtime.StyleParamWithOptions(style, explode, name, value, options)
	if err == nil && (segment == "" || segment == "." || segment == "..") {
		err = fmt.Errorf("%s cannot be %q in a URL", name, segment)
	}
	return segment, err
}
