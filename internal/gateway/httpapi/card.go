package httpapi

import (
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/model"
)

// CardBody is how a user is shown.
type CardBody struct {
	Name  string `json:"name,omitempty" example:"Carol" doc:"If absent, the id is shown"`
	Color string `json:"color,omitempty" example:"#3b62c4" doc:"If absent, the app chooses one"`
}

// CardChangeBody changes how a user is shown.
type CardChangeBody struct {
	Name  *string `json:"name,omitempty" example:"Carol" doc:"At most 64 characters; an empty string removes it"`
	Color *string `json:"color,omitempty" example:"#3b62c4" doc:"#rrggbb; an empty string removes it"`
}

// cardBytes is more than any CardChangeBody takes.
const cardBytes = 4 << 10

func (b *CardChangeBody) change() (c model.CardChange, err error) {
	if b.Name != nil {
		name, err := model.ParseName(*b.Name)
		if err != nil {
			return c, edge.BadField("name", "name: %v", err)
		}
		c.Name = &name
	}
	if b.Color != nil {
		color, err := model.ParseColor(*b.Color)
		if err != nil {
			return c, edge.BadField("color", "color: %v", err)
		}
		c.Color = &color
	}
	return c, nil
}
