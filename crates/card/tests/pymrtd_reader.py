"""Checks a package with pymrtd and prints what it read. Arguments: PACKAGE CSCA CHIP_KEYS."""

import sys
from hashlib import sha256
from io import BytesIO
from pathlib import Path

from asn1crypto import pem
from ecdsa import SigningKey
from PIL import Image
from pymrtd import ef
from pymrtd.pki.x509 import CscaCertificate

package, csca, secrets = map(Path, sys.argv[1:])
csca = CscaCertificate.load(pem.unarmor(csca.read_bytes())[2])
csca.verify(csca, checkConformance=True)


def altered(file):
    return file[:-1] + bytes([file[-1] ^ 1])


def authenticate(file):
    sod = ef.SOD.load(file, strict=True)
    (info,) = sod.signers
    signer = sod.getDscCertificate(info)
    signer.verify(csca, checkConformance=True)
    assert signer.documentTypes is None or signer.documentTypes.contains("ID")
    sod.verify(info, signer)
    return sod.ldsSecurityObject


file = (package / "EF.SOD").read_bytes()
signed = authenticate(file)
try:
    authenticate(altered(file))
    sys.exit("an altered signature was accepted")
except ef.SODError:
    pass

# Of a group for which pymrtd has no class, it checks the tag and the hash.
groups = {}
for number in (it.number.value for it in signed.dgHashes):
    file = (package / f"EF.DG{number}").read_bytes()
    groups[number] = getattr(ef, f"DG{number}", ef.DataGroup).load(file, strict=True)
    assert signed.contains(groups[number]), number
    assert not signed.contains(ef.DataGroup.load(altered(file))), number

if 2 in groups and hasattr(ef, "DG2"):
    face = groups[2].portrait
    assert Image.open(BytesIO(bytes(face.image_data))).size == (face.image_width, face.image_height)

if 15 in groups:
    protocols = {it.name for it in groups[14].content}
    assert protocols >= {"aa_info", "chip_auth_info", "chip_auth_pub_key_info"}
    # Active Authentication, with the key that the printer would write to the chip.
    *_, (_, _, key) = pem.unarmor(secrets.read_bytes(), multiple=True)
    response = SigningKey.from_der(key).sign(b"12345678", hashfunc=sha256)
    public, algorithm = groups[15].aaPublicKey, groups[14].aaSignatureAlgo
    assert public.verifySignature(b"12345678", response, algorithm)
    assert not public.verifySignature(b"87654321", response, algorithm)

mrz = groups[1].mrz
assert (mrz.type, mrz["document_code"], mrz.country, mrz.nationality) == ("td1", "ID", "VNM", "VNM")
dates = mrz["date_of_birth"], mrz["date_of_expiry"]
print(mrz["document_number"], f"{mrz.surname}, {mrz.name}", *dates, sorted(groups))
