//! The configuration file, and the settings that are imported from PetaSAN.

mod mistakes;
mod odd_input;
mod petasan_import;
mod petasan_password;
mod syntax;
