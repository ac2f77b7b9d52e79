package migration

import "context"

type admissionKey struct{}

// WithAdmission returns a context for the Open of a store, which then calls admit before it
// migrates existing tables. An error of admit ends Open with nothing changed. admit may be nil.
func WithAdmission(ctx context.Context, admit func(context.Context) error) context.Context {
	return context.WithValue(ctx, admissionKey{}, admit)
}

// Admit calls the function of WithAdmission, if any. That function may open other databases.
func Admit(ctx context.Context) error {
	if admit, _ := ctx.Value(admissionKey{}).(func(context.Context) error); admit != nil {
		return admit(WithAdmission(ctx, nil))
	}
	return nil
}
