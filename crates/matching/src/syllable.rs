//! The syllables of Vietnamese, without diacritics.

use std::collections::HashSet;
use std::sync::LazyLock;

const ONSETS: &str = "|b|c|ch|d|g|gh|gi|h|k|kh|l|m|n|ng|ngh|nh|p|ph|qu|r|s|t|th|tr|v|x";
const RHYMES: &str = "a ac ach ai am an ang anh ao ap at au ay e ec ech em en eng enh eo ep et eu \
    i ia ich iec iem ien ieng iep iet ieu im in inh ip it iu o oa oac oach oai oam oan oang oanh \
    oap oat oay oc oe oen oeo oet oi om on ong op ot u ua uan uang uat uay uc ue uech uenh ui um \
    un ung uo uoc uoi uom uon uong uop uot uou up ut uu uy uya uych uyen uyet uynh uyt uyu y yem \
    yen yeng yet yeu";

static SYLLABLES: LazyLock<HashSet<String>> = LazyLock::new(|| {
    let with_rhymes = |onset| RHYMES.split(' ').map(move |rhyme| [onset, rhyme].concat());
    ONSETS
        .split('|')
        .flat_map(with_rhymes)
        .chain(["quynh".to_owned()])
        .collect()
});

/// Whether a word has the onset and rhyme of a Vietnamese syllable.
pub(crate) fn is_syllable(word: &str) -> bool {
    SYLLABLES.contains(word)
}
