"""`properties.fencing`, on views that violate it and views that satisfy it."""

from splitbrain.properties import fencing as promised
from splitbrain.properties.views.stores import StoreView
from splitbrain.spec.properties import Property
from splitbrain.spec.values import Id


def says(prop: Property, *args: object) -> bool | str:
    return prop.function(*args)


def test_fencing() -> None:
    def stores(wrote: int | None) -> tuple[StoreView, ...]:
        return (StoreView(id=Id("n", 1)), StoreView(id=Id("store", 0), wrote=wrote))

    assert says(promised.fencing, stores(None), stores(1)) is True
    assert says(promised.fencing, stores(1), stores(1)) is True
    assert says(promised.fencing, stores(1), stores(2)) is True
    broken = says(promised.fencing, stores(2), stores(1))
    assert broken == "store accepts a write of term 1 after one of term 2"
    assert says(promised.a_write_is_accepted, stores(1)) is True
    assert says(promised.a_write_is_accepted, stores(None)) is False
