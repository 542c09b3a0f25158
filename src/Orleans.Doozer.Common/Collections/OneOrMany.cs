using System.Diagnostics.CodeAnalysis;

namespace Orleans.Doozer;

/// <summary>
/// A set that stores a single element inline and allocates only for a second one. With 100,000 watched files there are 100,000
/// sets, and every full garbage collection would have to visit them if they were objects.
/// </summary>
[SuppressMessage("Design", "CA1815", Justification = "It is a place, never compared.")]
internal struct OneOrMany<T>
    where T : notnull
{
    private T? _one;
    private HashSet<T>? _many;
    private bool _hasOne;

    public readonly bool IsEmpty => !_hasOne && _many is not { Count: > 0 };

    public bool Add(T value)
    {
        if (_many is not null)
        {
            return _many.Add(value);
        }

        if (!_hasOne)
        {
            (_one, _hasOne) = (value, true);
            return true;
        }

        if (IsInlineValue(value))
        {
            return false;
        }

        _many = [_one!, value];
        (_one, _hasOne) = (default, false);
        return true;
    }

    public bool Remove(T value)
    {
        if (_many is not null)
        {
            return _many.Remove(value);
        }

        if (!IsInlineValue(value))
        {
            return false;
        }

        (_one, _hasOne) = (default, false);
        return true;
    }

    public readonly bool Contains(T value) => _many?.Contains(value) ?? IsInlineValue(value);

    public readonly void AddTo(ICollection<T> found)
    {
        if (_hasOne)
        {
            found.Add(_one!);
        }

        if (_many is not null)
        {
            foreach (var value in _many)
            {
                found.Add(value);
            }
        }
    }

    private readonly bool IsInlineValue(T value) => _hasOne && EqualityComparer<T>.Default.Equals(_one, value);
}
