//! Limits the memory that a parsed answer takes.
//!
//! The length of an answer does not limit it: `{"a":0},` has 8 bytes, and takes 700 as a
//! [`Value`](serde_json::Value). So this module wraps the parser, and charges for all that a type
//! keeps. Fields that it skips are free.

use std::cell::Cell;
use std::fmt;

use serde::de::{self, DeserializeSeed, Deserializer, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, forward_to_deserialize_any};

/// What the allocator takes for the shortest text.
const TEXT_BYTES: usize = 32;
/// The first node of a `BTreeMap`, which has room for 11 entries.
const MAP_BYTES: usize = 640;
/// An entry of a `BTreeMap`, whose nodes may be half empty.
const ENTRY_BYTES: usize = 112;

/// The bytes that are left; `None` once they were not enough.
pub(super) struct Budget(Cell<Option<usize>>);

impl Budget {
    pub(super) fn new(bytes: usize) -> Self {
        Budget(Cell::new(Some(bytes)))
    }

    pub(super) fn is_exceeded(&self) -> bool {
        self.0.get().is_none()
    }

    /// Parses the first value in `text`.
    pub(super) fn parse<'de, T: Deserialize<'de>>(&self, text: &'de str) -> serde_json::Result<T> {
        T::deserialize(Charged {
            inner: &mut serde_json::Deserializer::from_str(text),
            budget: self,
            keeps_keys: true,
        })
    }

    fn charge<E: de::Error>(&self, bytes: usize) -> Result<(), E> {
        let left = self.0.get().and_then(|left| left.checked_sub(bytes));
        self.0.set(left);
        left.map(drop).ok_or_else(|| E::custom("too many values"))
    }
}

/// Wraps each part of serde's interface, so that nested values are charged as well.
struct Charged<'a, T> {
    inner: T,
    budget: &'a Budget,
    /// Not set for the fields of a struct, which are paid for with the struct.
    keeps_keys: bool,
}

impl<'a, T> Charged<'a, T> {
    fn wrap<U>(&self, inner: U) -> Charged<'a, U> {
        Charged {
            inner,
            budget: self.budget,
            keeps_keys: self.keeps_keys,
        }
    }
}

impl<'de, D: Deserializer<'de>> Deserializer<'de> for Charged<'_, D> {
    type Error = D::Error;

    fn deserialize_any<V: Visitor<'de>>(mut self, visitor: V) -> Result<V::Value, D::Error> {
        self.keeps_keys = true;
        let visitor = self.wrap(visitor);
        self.inner.deserialize_any(visitor)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        mut self,
        name: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, D::Error> {
        self.keeps_keys = false;
        let visitor = self.wrap(visitor);
        self.inner.deserialize_struct(name, fields, visitor)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, D::Error> {
        let visitor = self.wrap(visitor);
        self.inner.deserialize_option(visitor)
    }

    fn deserialize_ignored_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, D::Error> {
        self.inner.deserialize_ignored_any(visitor)
    }

    // No answer is parsed into an enum, or into a newtype that is not transparent.
    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf unit unit_struct
        newtype_struct seq tuple tuple_struct map enum identifier
    }
}

impl<'de, S: DeserializeSeed<'de>> DeserializeSeed<'de> for Charged<'_, S> {
    type Value = S::Value;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<S::Value, D::Error> {
        let deserializer = self.wrap(deserializer);
        self.inner.deserialize(deserializer)
    }
}

impl<'de, V: Visitor<'de>> Visitor<'de> for Charged<'_, V> {
    type Value = V::Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.inner.expecting(f)
    }

    fn visit_unit<E: de::Error>(self) -> Result<V::Value, E> {
        self.inner.visit_unit()
    }

    fn visit_none<E: de::Error>(self) -> Result<V::Value, E> {
        self.inner.visit_none()
    }

    fn visit_bool<E: de::Error>(self, value: bool) -> Result<V::Value, E> {
        self.inner.visit_bool(value)
    }

    fn visit_i64<E: de::Error>(self, value: i64) -> Result<V::Value, E> {
        self.inner.visit_i64(value)
    }

    fn visit_u64<E: de::Error>(self, value: u64) -> Result<V::Value, E> {
        self.inner.visit_u64(value)
    }

    fn visit_f64<E: de::Error>(self, value: f64) -> Result<V::Value, E> {
        self.inner.visit_f64(value)
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<V::Value, E> {
        self.budget.charge(TEXT_BYTES + text.len())?;
        self.inner.visit_str(text)
    }

    fn visit_some<D: Deserializer<'de>>(self, deserializer: D) -> Result<V::Value, D::Error> {
        let deserializer = self.wrap(deserializer);
        self.inner.visit_some(deserializer)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, items: A) -> Result<V::Value, A::Error> {
        let items = Items {
            charged: self.wrap(items),
            count: 0,
        };
        self.inner.visit_seq(items)
    }

    fn visit_map<A: MapAccess<'de>>(self, entries: A) -> Result<V::Value, A::Error> {
        if self.keeps_keys {
            self.budget.charge(MAP_BYTES)?;
        }
        let entries = self.wrap(entries);
        self.inner.visit_map(entries)
    }
}

struct Items<'a, A> {
    charged: Charged<'a, A>,
    count: usize,
}

impl<'de, A: SeqAccess<'de>> SeqAccess<'de> for Items<'_, A> {
    type Error = A::Error;

    fn next_element_seed<S: DeserializeSeed<'de>>(
        &mut self,
        seed: S,
    ) -> Result<Option<S::Value>, A::Error> {
        let seed = self.charged.wrap(seed);
        let item = self.charged.inner.next_element_seed(seed)?;
        // A `Vec` begins with room for four items.
        let places = match (&item, self.count) {
            (None, _) | (_, 1..4) => 0,
            (_, 0) => 4,
            _ => 1,
        };
        self.count += 1;
        self.charged.budget.charge(places * size_of::<S::Value>())?;
        Ok(item)
    }
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for Charged<'_, A> {
    type Error = A::Error;

    fn next_key_seed<S: DeserializeSeed<'de>>(
        &mut self,
        seed: S,
    ) -> Result<Option<S::Value>, A::Error> {
        if !self.keeps_keys {
            return self.inner.next_key_seed(seed);
        }
        self.budget.charge(ENTRY_BYTES)?;
        let seed = self.wrap(seed);
        self.inner.next_key_seed(seed)
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, A::Error> {
        let seed = self.wrap(seed);
        self.inner.next_value_seed(seed)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    #[derive(Debug, PartialEq, Deserialize)]
    struct Report {
        name: Option<String>,
    }

    fn list(item: &str) -> String {
        format!("[{}]", [item; 1000].join(","))
    }

    #[test]
    fn values_that_are_kept_exceed_the_budget_at_any_depth() {
        let long = format!("{:?}", "x".repeat(20_000));
        for kept in [list("0"), list("[]"), format!("{{{long}:0}}"), long] {
            for text in [format!(r#"{{"a":[{{"b":{kept}}}]}}"#), kept] {
                let budget = Budget::new(10_000);
                assert!(budget.parse::<Value>(&text).is_err());
                assert!(budget.is_exceeded());
                assert!(Budget::new(100_000).parse::<Value>(&text).is_ok());
            }
        }
    }

    #[test]
    fn fields_that_are_skipped_are_free() {
        let text = format!(r#"{{"backtrace":{},"name":"a"}}"#, list(r#"{"a":0}"#));
        let name = Some("a".to_owned());
        assert_eq!(Budget::new(40).parse(&text).ok(), Some(Report { name }));
    }
}
