package konorkestra

import (
	"errors"
	"math"

	"github.com/fxamacker/cbor/v2"
)

const (
	majorArray    = 4
	majorMap      = 5
	indefinite    = 31
	indefiniteMap = 0xbf
	breakCode     = 0xff
)

var (
	decoder = must(cbor.DecOptions{
		MaxNestedLevels:  1024,
		MaxArrayElements: math.MaxInt32,
		MaxMapPairs:      math.MaxInt32,
		IntDec:           cbor.IntDecConvertSignedOrFail,
		TagsMd:           cbor.TagsForbidden,
		NaN:              cbor.NaNDecodeForbidden,
		Inf:              cbor.InfDecodeForbidden,
	}.DecMode())
	encoder = must(cbor.CoreDetEncOptions().EncMode())
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// decodeEntries decodes a map. The library has no ordered map, so this file walks the containers itself.
func decodeEntries(data []byte) (map[string]any, error) {
	if err := decoder.Wellformed(data); err != nil {
		return nil, err
	}
	if data[0]>>5 != majorMap {
		return nil, errors.New("the bundle is not a map")
	}
	value, _, err := decodeValue(data)
	if err != nil {
		return nil, err
	}
	return value.(*Map).values, nil
}

// decodeValue decodes the first item of well-formed data.
func decodeValue(data []byte) (value any, rest []byte, err error) {
	major := data[0] >> 5
	if major != majorArray && major != majorMap {
		rest, err = decoder.UnmarshalFirst(data, &value)
		return value, rest, err
	}
	count, rest := containerHead(data)
	if major == majorMap {
		count *= 2
	}
	items := make([]any, 0, max(count, 0))
	for len(items) < count || count < 0 && rest[0] != breakCode {
		if value, rest, err = decodeValue(rest); err != nil {
			return nil, nil, err
		}
		items = append(items, value)
	}
	if count < 0 {
		rest = rest[1:]
	}
	if major == majorArray {
		return items, rest, nil
	}
	entries := &Map{values: make(map[string]any, len(items)/2)}
	for at := 0; at < len(items); at += 2 {
		key, ok := items[at].(string)
		if _, repeated := entries.values[key]; !ok || repeated {
			return nil, nil, errors.New("a map key is repeated or is not a string")
		}
		entries.keys = append(entries.keys, key)
		entries.values[key] = items[at+1]
	}
	return entries, rest, nil
}

// containerHead returns a negative count for an indefinite length.
func containerHead(data []byte) (count int, rest []byte) {
	info := int(data[0] & 0x1f)
	if info < 24 {
		return info, data[1:]
	}
	if info == indefinite {
		return -1, data[1:]
	}
	end := 1 + 1<<(info-24)
	for _, digit := range data[1:end] {
		count = count<<8 | int(digit)
	}
	return count, data[end:]
}
