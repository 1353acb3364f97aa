//! A helper for the fields of the state.

/// For `skip_serializing_if`: a field with its default value is not stored.
pub(crate) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}
