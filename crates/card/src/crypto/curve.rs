//! The supported elliptic curves. ICAO certificates spell out a curve's parameters. These are only
//! compared with the known curves, and never used for arithmetic.

use ecdsa::elliptic_curve::{
    PublicKey, SecretKey,
    sec1::{FromSec1Point, ToSec1Point},
};
use ecdsa::{EcdsaCurve, Signature, hazmat};
use primeorder::{AffinePoint, FieldBytes, PrimeCurveParams, PrimeField};
use x509_parser::asn1_rs::oid;

use super::{Hash, Unsupported, brainpool512::BrainpoolP512r1, random};
use crate::tlv::{OCTETS, OID, descend, integer, sequence, significant, tlv};

const PRIME_FIELD: &[u8] = &oid!(raw 1.2.840.10045.1.1);

pub(crate) static P256: Curve =
    Curve::new::<p256::NistP256>("p256", &oid!(raw 1.2.840.10045.3.1.7), Hash::Sha256);
pub(crate) static P384: Curve =
    Curve::new::<p384::NistP384>("p384", &oid!(raw 1.3.132.0.34), Hash::Sha384);
pub(crate) static CURVES: [&Curve; 6] = [
    &P256,
    &P384,
    &Curve::new::<p521::NistP521>("p521", &oid!(raw 1.3.132.0.35), Hash::Sha512),
    &Curve::new::<bp256::BrainpoolP256r1>(
        "brainpool256",
        &oid!(raw 1.3.36.3.3.2.8.1.1.7),
        Hash::Sha256,
    ),
    &Curve::new::<bp384::BrainpoolP384r1>(
        "brainpool384",
        &oid!(raw 1.3.36.3.3.2.8.1.1.11),
        Hash::Sha384,
    ),
    &Curve::new::<BrainpoolP512r1>(
        "brainpool512",
        &oid!(raw 1.3.36.3.3.2.8.1.1.13),
        Hash::Sha512,
    ),
];

type Sign = fn(secret: &[u8], digest: &[u8]) -> Option<Vec<u8>>;
type Verify = fn(point: &[u8], digest: &[u8], signature: &[u8]) -> Option<()>;

pub(crate) struct Curve {
    pub(crate) name: &'static str,
    pub(crate) oid: &'static [u8],
    /// The hash of matching strength.
    pub(super) hash: Hash,
    pub(super) sign: Sign,
    pub(super) verify: Verify,
    domain: fn() -> [Vec<u8>; 5],
}

impl Curve {
    const fn new<C>(name: &'static str, oid: &'static [u8], hash: Hash) -> Self
    where
        C: PrimeCurveParams + EcdsaCurve,
        AffinePoint<C>: FromSec1Point<C> + ToSec1Point<C>,
    {
        Self {
            name,
            oid,
            hash,
            sign: sign::<C>,
            verify: verify::<C>,
            domain: domain::<C>,
        }
    }

    /// Identifies `ECParameters` (RFC 3279), named or explicit.
    pub(crate) fn parse(parameters: &[u8]) -> Result<&'static Self, Unsupported> {
        let value = |path: &[usize]| descend(parameters, path).unwrap_or_default();
        if parameters.first() == Some(&(OID as u8)) {
            let known = CURVES.into_iter().find(|curve| curve.oid == value(&[0]));
            return known.ok_or_else(|| Unsupported::oid("curve", value(&[0])));
        }
        let number = |path: &[usize]| significant(value(path));
        let matches = |curve: &&Self| {
            let [p, a, b, base, order] = (curve.domain)();
            let compressed = [&[2 | (base[2 * p.len()] & 1)], &base[1..=p.len()]].concat();
            value(&[0, 1, 0]) == PRIME_FIELD
                && number(&[0, 1, 1]) == p
                && number(&[0, 2, 0]) == significant(&a)
                && number(&[0, 2, 1]) == significant(&b)
                && (value(&[0, 3]) == base || value(&[0, 3]) == compressed)
                && number(&[0, 4]) == order
                && matches!(value(&[0, 5]), [] | [1])
        };
        CURVES.into_iter().find(matches).ok_or_else(|| {
            Unsupported(format!(
                "curve of {} bits, which is not P-256, P-384, P-521, brainpoolP256r1, \
                 brainpoolP384r1 or brainpoolP512r1",
                number(&[0, 4]).len() * 8
            ))
        })
    }

    pub(super) fn explicit_parameters(&self) -> Vec<u8> {
        let [p, a, b, base, order] = (self.domain)();
        sequence(&[
            &integer(&[1]),
            &sequence(&[&tlv(OID, &[PRIME_FIELD]), &integer(&p)]),
            &sequence(&[&tlv(OCTETS, &[&a]), &tlv(OCTETS, &[&b])]),
            &tlv(OCTETS, &[&base]),
            &integer(&order),
            &integer(&[1]),
        ])
    }

    /// Returns the length of an uncompressed point.
    pub(crate) fn point_bytes(&self) -> usize {
        (self.domain)()[3].len()
    }
}

/// Signs again if r and s differ in length by two bytes or more. About one signature in 500 does,
/// and pymrtd rejects it although it is valid. A deterministic token keeps its signature.
pub(crate) fn balanced<E>(sign: impl Fn() -> Result<Vec<u8>, E>) -> Result<Vec<u8>, E> {
    for _ in 0..4 {
        let signature = sign()?;
        let [r, s] = [0, 1].map(|index| descend(&signature, &[0, index]).map_or(0, <[u8]>::len));
        if r.abs_diff(s) < 2 {
            return Ok(signature);
        }
    }
    sign()
}

/// Converts a signature from the concatenation of r and s.
pub(crate) fn der_signature(plain: &[u8]) -> Vec<u8> {
    let (r, s) = plain.split_at(plain.len() / 2);
    sequence(&[&integer(r), &integer(s)])
}

/// Returns the prime, both coefficients, the base point and its order.
fn domain<C: PrimeCurveParams>() -> [Vec<u8>; 5] {
    fn bytes(element: impl PrimeField) -> Vec<u8> {
        element.to_repr().as_ref().to_vec()
    }
    fn modulus<F: PrimeField>() -> Vec<u8> {
        // The largest element is even, so adding one carries nothing.
        let mut number = bytes(-F::ONE);
        if let Some(last) = number.last_mut() {
            *last += 1;
        }
        number
    }
    [
        modulus::<C::FieldElement>(),
        bytes(C::EQUATION_A),
        bytes(C::EQUATION_B),
        [vec![4], bytes(C::GENERATOR.0), bytes(C::GENERATOR.1)].concat(),
        modulus::<C::Scalar>(),
    ]
}

fn sign<C: PrimeCurveParams + EcdsaCurve>(secret: &[u8], digest: &[u8]) -> Option<Vec<u8>> {
    let secret = SecretKey::<C>::from_slice(secret).ok()?.to_nonzero_scalar();
    let signature = balanced::<()>(|| {
        let entropy = random::<32>().ok_or(())?;
        let (signature, _) =
            hazmat::sign_prehashed_rfc6979::<C, sha2::Sha512>(&secret, digest, &entropy);
        let (r, s) = signature.split_bytes();
        Ok(sequence(&[&integer(&r), &integer(&s)]))
    });
    signature.ok()
}

fn verify<C>(point: &[u8], digest: &[u8], signature: &[u8]) -> Option<()>
where
    C: PrimeCurveParams + EcdsaCurve,
    AffinePoint<C>: FromSec1Point<C> + ToSec1Point<C>,
{
    let scalar = |index| {
        let digits = significant(descend(signature, &[0, index])?);
        let mut padded = FieldBytes::<C>::default();
        let start = padded.len().checked_sub(digits.len())?;
        padded[start..].copy_from_slice(digits);
        Some(padded)
    };
    let (r, s) = (scalar(0)?, scalar(1)?);
    if sequence(&[&integer(&r), &integer(&s)]) != signature {
        return None;
    }
    let point = PublicKey::<C>::from_sec1_bytes(point).ok()?.to_projective();
    hazmat::verify_prehashed(&point, digest, &Signature::<C>::from_scalars(r, s).ok()?).ok()
}
