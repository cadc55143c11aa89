//! `banyan_biometrics` as released. Generated and frozen: do not edit.

use super::*;

calls! {
    biometrics::Comparison::decision(&biometrics::Comparison, f32) -> biometrics::Decision;
    biometrics::Fingers::insert(&mut biometrics::Fingers, u8, biometrics::Template) -> Result<(),
    biometrics::FingersError>; biometrics::Fingers::is_empty(&biometrics::Fingers) -> bool;
    biometrics::Fingers::iter(&biometrics::Fingers) -> _;
    biometrics::Fingers::len(&biometrics::Fingers) -> usize;
    biometrics::Fingers::without_repeats(&biometrics::Fingers) -> biometrics::Fingers;
    biometrics::Template::extract(&fingerprint::Grey) -> Result<biometrics::Template,
    biometrics::TemplateError>; biometrics::Template::from_bytes(&[u8]) ->
    Result<biometrics::Template, biometrics::TemplateError>;
    biometrics::Template::from_minutiae(Vec<biometrics::Minutia>) -> Result<biometrics::Template,
    biometrics::TemplateError>; biometrics::Template::minutiae(&biometrics::Template) ->
    &[biometrics::Minutia]; biometrics::Template::to_bytes(&biometrics::Template) -> Vec<u8>;
    biometrics::compare(&biometrics::Fingers, &biometrics::Fingers) -> biometrics::Comparison;
    biometrics::face::Embedding::distance(&biometrics::face::Embedding,
    &biometrics::face::Embedding) -> f32; biometrics::face::Embedding::from_bytes(&[u8]) ->
    Option<biometrics::face::Embedding>;
    biometrics::face::Embedding::to_bytes(&biometrics::face::Embedding) -> Vec<u8>;
    biometrics::face::Models::embed(&biometrics::face::Models, &card::image::Rgb) ->
    Result<biometrics::face::Embedding, biometrics::face::FaceError>;
    biometrics::face::Models::load(&std::path::Path, &std::path::Path) ->
    Result<biometrics::face::Models, biometrics::face::ModelError>;
    biometrics::face::Models::threshold(&biometrics::face::Models) -> f32;
    biometrics::face::Models::version(&biometrics::face::Models) -> &str;
    biometrics::identify_threshold(usize) -> f32;
}

closed_enums! {
    biometrics::Decision { Match, NoMatch, Inconclusive } biometrics::FingersError { Position { 0:
    u8 }, Repeated { 0: u8 }, TooMany } biometrics::TemplateError { TooFewMinutiae, Version { 0: u8
    }, Length { 0: usize }, Minutia { 0: usize } } biometrics::face::FaceError { NoFace,
    SeveralFaces { 0: usize }, TooSmall, Cropped, NotFrontal, Model { 0: String } }
}

closed_structs! {
    biometrics::FingerScore { probe: u8, reference: u8, score: u32 } biometrics::Minutia { x: u16,
    y: u16, degrees: u16, quality: u8 }
}

implements! {
    [Clone + Copy + Debug + Display + Eq + Error + PartialEq + Send + Sync]
    biometrics::FingersError, biometrics::TemplateError; [Clone + Copy + Debug + Eq + PartialEq +
    Send + Sync] biometrics::Decision, biometrics::FingerScore; [Clone + Copy + Eq + PartialEq +
    Send + Sync] biometrics::Minutia; [Clone + Debug + Default + Eq + PartialEq + Send + Serialize +
    Sync] biometrics::Consistency; [Clone + Debug + Default + Send + Sync] biometrics::Fingers;
    [Clone + Debug + Display + Eq + Error + PartialEq + Send + Sync] biometrics::face::FaceError;
    [Clone + Debug + Eq + PartialEq + Send + Sync] biometrics::Template; [Clone + Debug + PartialEq
    + Send + Sync] biometrics::Comparison; [Clone + Debug + Send + Sync]
    biometrics::face::Embedding; [Debug + Display + Error + Send + Sync]
    biometrics::face::ModelError; [Send + Sync] biometrics::face::Models;
}

items! {
    biometrics::ALGORITHM: &str; biometrics::IDENTIFY_THRESHOLD: f32; biometrics::VERIFY_THRESHOLD:
    f32;
}

paths! {
    biometrics { ALGORITHM, Comparison, Consistency, Decision, FingerScore, Fingers, FingersError,
    Gallery, IDENTIFY_THRESHOLD, Minutia, Template, TemplateError, VERIFY_THRESHOLD, compare,
    identify_threshold, same_finger, search } biometrics::face { Embedding, FaceError, ModelError,
    Models }
}

readable_structs! {
    biometrics::Comparison { score: f32, fingers: Vec<biometrics::FingerScore> }
    biometrics::Consistency { confirmed: Vec<u8>, repeated: Vec<u8>, mismatched: Vec<u8> }
}
