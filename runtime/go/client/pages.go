package client

import (
	"context"
	"iter"
	"maps"
	"net/url"
)

const pageItemsMax = "1000"

// List gives all items of a list such as /api/v1/groups, and asks for each page when it is needed.
// An error is the last thing that it gives.
func List[Item any](ctx context.Context, c *Client, path string, query url.Values) iter.Seq2[Item, error] {
	return func(yield func(Item, error) bool) {
		asked := url.Values{"limit": {pageItemsMax}}
		maps.Copy(asked, query)
		for {
			var page struct {
				Items []Item
				Next  *string
			}
			if err := c.Get(ctx, path, asked, &page); err != nil {
				var none Item
				yield(none, err)
				return
			}
			for _, item := range page.Items {
				if !yield(item, nil) {
					return
				}
			}
			if page.Next == nil {
				return
			}
			asked.Set("cursor", *page.Next)
		}
	}
}
