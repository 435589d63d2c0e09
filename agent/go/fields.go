package konorkestra

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// wordBoundary matches inside RateLimit and inside APIVersion.
var wordBoundary = regexp.MustCompile(`([a-z0-9])([A-Z])|([A-Z])([A-Z][a-z]{2})`)

// field is a field of a struct, or of a struct that it embeds. Its Index starts at the outer struct.
type field struct {
	reflect.StructField
	// names are the keys that the field reads, in order of precedence.
	names []string
	// isEmbedded marks an embedded struct, whose own fields follow it.
	isEmbedded bool
}

// fieldsOf lists the fields of the last type. The types before it embed it.
func fieldsOf(index []int, types ...reflect.Type) (fields []field, err error) {
	owner := types[len(types)-1]
	for member := range owner.Fields() {
		member.Index = slices.Concat(index, member.Index)
		tag := member.Tag.Get("konor")
		name, options, _ := strings.Cut(tag, ",")
		inner := member.Type
		if inner.Kind() == reflect.Pointer {
			inner = inner.Elem()
		}
		isEmbedded := member.Anonymous && name == "" && inner.Kind() == reflect.Struct
		switch {
		case tag == "-":
			continue
		case options != "" && options != "omitempty" && options != "omitzero":
			return nil, fmt.Errorf("cannot decode into %v: the tag of %s has the unknown option %q", owner, member.Name, options)
		case tag != "" && !member.IsExported() && !isEmbedded:
			return nil, fmt.Errorf("cannot decode into %v: the field %s has a tag, but is not exported", owner, member.Name)
		}
		fields = append(fields, field{member, namesOf(member, name), isEmbedded})
		if isEmbedded && !slices.Contains(types, inner) {
			promoted, err := fieldsOf(member.Index, append(types, inner)...)
			if err != nil {
				return nil, err
			}
			fields = append(fields, promoted...)
		}
	}
	return fields, nil
}

// namesOf ignores the tag `json:"-"`, which usually keeps a secret out of the program's output.
func namesOf(member reflect.StructField, tagged string) []string {
	if tagged != "" {
		return []string{tagged}
	}
	names := []string{strings.ToLower(wordBoundary.ReplaceAllString(member.Name, "$1$3-$2$4"))}
	for _, format := range [...]string{"mapstructure", "json", "yaml"} {
		if name, _, _ := strings.Cut(member.Tag.Get(format), ","); name != "" && name != "-" {
			names = append(names, name)
		}
	}
	return names
}

// in returns the field inside target, or false if an unexported pointer embeds it. It replaces each embedded
// pointer by a copy, because the defaults and earlier revisions share it.
func (f field) in(target reflect.Value) (reflect.Value, bool) {
	for _, at := range f.Index {
		if target.Kind() == reflect.Pointer {
			if !target.CanSet() {
				return target, false
			}
			target = unshare(target)
		}
		target = target.Field(at)
	}
	return target, true
}

// unshare makes a pointer point to a new copy of its value, and returns that copy.
func unshare(pointer reflect.Value) reflect.Value {
	fresh := reflect.New(pointer.Type().Elem())
	if !pointer.IsNil() {
		fresh.Elem().Set(pointer.Elem())
	}
	pointer.Set(fresh)
	return fresh.Elem()
}

// match is a value that a field can read.
type match struct {
	key   string
	value any
	// isExact is false if the key differs from the name in case or separators.
	isExact bool
}

// matches returns the exact matches first. It omits other spellings that are the name of one of the siblings.
func (f field) matches(values map[string]any, siblings []field) []match {
	var exact, near []match
	for _, name := range f.names {
		for _, found := range matchesOf(values, name) {
			isNamed := func(other field) bool { return other.IsExported() && slices.Contains(other.names, found.key) }
			isKnown := func(other match) bool { return other.key == found.key }
			if found.isExact && !slices.ContainsFunc(exact, isKnown) {
				exact = append(exact, found)
			} else if !found.isExact && !slices.ContainsFunc(siblings, isNamed) && !slices.ContainsFunc(near, isKnown) {
				near = append(near, found)
			}
		}
	}
	slices.SortFunc(near, func(a, b match) int { return strings.Compare(a.key, b.key) })
	return append(exact, near...)
}

// matchesOf finds all spellings of a name. A dot in the name can also select a key of a map. A longer key comes first.
func matchesOf(values map[string]any, name string) (matches []match) {
	for end := len(name); end > 0; end = strings.LastIndexByte(name[:end], '.') {
		for key, value := range values {
			if !isSpelling(key, name[:end]) {
				continue
			}
			if end == len(name) {
				matches = append(matches, match{key, value, key == name})
			} else if entries, isMap := value.(*Map); isMap {
				for _, inner := range matchesOf(entries.values, name[end+1:]) {
					matches = append(matches, match{key + "." + inner.key, inner.value, inner.isExact && key == name[:end]})
				}
			}
		}
	}
	return matches
}

// isSpelling ignores case and separators. It runs for each pair of a key and a field, so it does not allocate.
func isSpelling(key, name string) bool {
	for {
		key, name = strings.TrimLeft(key, "-_."), strings.TrimLeft(name, "-_.")
		if key == "" || name == "" {
			return key == name
		}
		a, sizeA := utf8.DecodeRuneInString(key)
		b, sizeB := utf8.DecodeRuneInString(name)
		if unicode.ToLower(a) != unicode.ToLower(b) {
			return false
		}
		key, name = key[sizeA:], name[sizeB:]
	}
}
