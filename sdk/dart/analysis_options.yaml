analyzer:
  language:
    strict-casts: true
    strict-inference: true
    strict-raw-types: true

formatter:
  page_width: 120

linter:
  rules:
    - always_declare_return_types
    - annotate_overrides
    - avoid_dynamic_calls
    - avoid_print
    - avoid_void_async
    - await_only_futures
    - cancel_subscriptions
    - close_sinks
    - collection_methods_unrelated_type
    - comment_references
    - curly_braces_in_flow_control_structures
    - directives_ordering
    - discarded_futures
    - exhaustive_cases
    - library_private_types_in_public_api
    - only_throw_errors
    - prefer_final_fields
    - prefer_final_locals
    - prefer_single_quotes
    - type_annotate_public_apis
    - unawaited_futures
    - unrelated_type_equality_checks
    - use_rethrow_when_possible
