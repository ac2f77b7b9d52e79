package httpapi

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/validation"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/wire"
)

// fail is portProblem for a call that ends with it. What it hides it logs.
func (p *publicAPI) fail(err error) *edge.Problem {
	problem := edge.PortProblem(err)
	if problem.Status == http.StatusInternalServerError {
		p.log.Error("a call failed", "err", err)
	}
	return problem
}

// failIf is fail for an error that may be nil.
func (p *publicAPI) failIf(err error) error {
	if err == nil {
		return nil
	}
	return p.fail(err)
}

// huma keeps the constructor of its own errors, and whether a list may be null,
// in package variables. Nothing else in this process uses huma.
func init() {
	huma.NewError = humaProblem
	huma.DefaultArrayNullable = false
}

// humaProblem translates the errors that huma itself finds: parameters and
// bodies that do not fit their schema.
func humaProblem(status int, msg string, errs ...error) huma.StatusError {
	for _, err := range errs {
		if p := (*edge.Problem)(nil); errors.As(err, &p) {
			return p
		}
	}
	switch status {
	case http.StatusUnprocessableEntity, http.StatusBadRequest:
		return invalid(status, msg, errs)
	case http.StatusRequestEntityTooLarge:
		return tooLarge()
	case http.StatusRequestTimeout:
		return edge.Unavailable("the body did not arrive in time; send it again") // not 408, for the reason of sendLater
	case http.StatusUnsupportedMediaType:
		return wrongType()
	case 0: // asked for its schema
		return &edge.Problem{}
	}
	return edge.Internal()
}

func invalid(status int, msg string, errs []error) *edge.Problem {
	for _, err := range errs {
		d, ok := err.(huma.ErrorDetailer)
		if !ok {
			continue
		}
		detail := d.ErrorDetail()
		if status == http.StatusBadRequest && detail.Location == "body" {
			return edge.NewProblem(http.StatusBadRequest, wire.BadJSON, "%s", detail.Message)
		}
		var name string
		if _, err := fmt.Sscanf(detail.Message, validation.MsgExpectedRequiredProperty, &name); err == nil {
			return missingField(strings.TrimPrefix(detail.Location+"."+name, "body."))
		}
		_, field, inside := strings.Cut(detail.Location, ".")
		if !inside {
			field = detail.Location
		}
		return edge.BadField(field, "%s: %s", field, detail.Message)
	}
	return edge.NewProblem(http.StatusBadRequest, wire.BadJSON, "%s", msg)
}

func missingField(field string) *edge.Problem { return edge.BadField(field, "%s is missing", field) }

func tooLarge() *edge.Problem {
	return edge.NewProblem(http.StatusRequestEntityTooLarge, wire.TooLarge, "the body is too large; send it in parts")
}

func wrongType() *edge.Problem {
	p := edge.NewProblem(http.StatusUnsupportedMediaType, wire.BadField, "the body must be JSON; send it with Content-Type: application/json")
	p.Field = "Content-Type"
	return p
}

// jsonFormat is strict: duplicate names, invalid UTF-8, NaN and what follows
// the value are faults. Its errors are sentences for clients and hold nothing
// of what was sent.
var jsonFormat = huma.Format{
	Marshal: huma.DefaultJSONFormat.Marshal,
	Unmarshal: func(data []byte, v any) error {
		err := json.Unmarshal(data, v)
		if err == nil {
			return nil
		}
		return errors.New(explainJSON(err))
	},
}

// badBody is the problem of a body that is not a JSON object.
func badBody(err error) *edge.Problem {
	if err == nil {
		return edge.NewProblem(http.StatusBadRequest, wire.BadJSON, "the body is not a JSON object")
	}
	return edge.NewProblem(http.StatusBadRequest, wire.BadJSON, "%s", explainJSON(err))
}

func explainJSON(err error) string {
	var syntactic *jsontext.SyntacticError
	switch {
	case errors.Is(err, jsontext.ErrDuplicateName):
		return "the body is not valid JSON: an object has a duplicate key"
	case errors.As(err, &syntactic):
		return fmt.Sprintf("the body is not valid JSON: see byte %d", syntactic.ByteOffset)
	}
	return "the body has a value of the wrong type"
}
