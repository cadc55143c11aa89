//! What the capture check accepts and refuses.

use banyan_fingerprint::capture::{Refusal, check};
use banyan_fingerprint::{Grey, synthetic};
use rand::{RngExt, SeedableRng, rngs::StdRng};

fn draw(width: usize, height: usize, mut pixel: impl FnMut(usize, usize) -> u8) -> Grey {
    Grey::new(
        width,
        height,
        (0..width * height)
            .map(|i| pixel(i % width, i / width))
            .collect(),
    )
    .unwrap()
}

#[test]
fn prints_pass_even_when_faint_and_noisy_on_a_large_platen() {
    let mut rng = StdRng::seed_from_u64(1);
    for finger in 0..40 {
        assert_eq!(
            check(&synthetic::print(rng.random(), finger, rng.random())),
            Ok(())
        );
    }
    let print = synthetic::print(1, 1, 1);
    let platen = draw(800, 750, |x, y| {
        let pixel = if x < 256 && y < 320 {
            print.pixels()[y * 256 + x]
        } else {
            255
        };
        200 + pixel / 8 + rng.random_range(0..8)
    });
    assert_eq!(check(&platen), Ok(()));
}

#[test]
fn other_images_are_refused_with_a_reason() {
    let refusal =
        |pixel: fn(usize, usize) -> usize| check(&draw(250, 300, |x, y| pixel(x, y) as u8));
    assert_eq!(refusal(|_, _| 0), Err(Refusal::Blank));
    assert_eq!(refusal(|_, _| 255), Err(Refusal::Blank));
    assert_eq!(refusal(|x, _| x), Err(Refusal::Blank));
    assert_eq!(refusal(|x, _| x / 5 % 2 * 255), Err(Refusal::Straight));
    assert_eq!(
        refusal(|x, y| (2 * x + y) / 10 % 2 * 255),
        Err(Refusal::Straight)
    );
    assert!(refusal(|x, y| (x / 5 + y / 5) % 2 * 255).is_err());
}

#[test]
fn noise_of_any_size_is_refused() {
    let mut rng = StdRng::seed_from_u64(1);
    for _ in 0..60 {
        let noise = draw(
            rng.random_range(1..250),
            rng.random_range(1..250),
            |_, _| rng.random(),
        );
        assert!(check(&noise).is_err());
        assert!(check(&noise.scaled_from(rng.random_range(0..3_000))).is_err());
    }
}

#[test]
fn a_print_at_another_resolution_must_be_scaled() {
    let print = synthetic::print(1, 1, 1);
    let doubled = draw(512, 640, |x, y| print.pixels()[y / 2 * 256 + x / 2]);
    assert_eq!(check(&doubled), Err(Refusal::Spacing));
    assert_eq!(doubled.scaled_from(1_000), print);
    assert_eq!(check(&print.scaled_from(900)), Err(Refusal::Spacing));
}

#[test]
fn a_block_can_be_compared_up_to_the_last_row() {
    assert_eq!(
        check(&draw(64, 64, |_, y| 4 * y as u8)),
        Err(Refusal::NoRidges)
    );
}
